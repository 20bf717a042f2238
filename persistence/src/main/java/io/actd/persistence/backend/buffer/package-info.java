/** The write buffer, in which {@code BufferedBackend} keeps applied records until they are flushed. */
@NullMarked
package io.actd.persistence.backend.buffer;

import org.jspecify.annotations.NullMarked;
