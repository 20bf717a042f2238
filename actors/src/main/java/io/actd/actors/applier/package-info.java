/** The applier, which applies committed entries, and the flusher, which writes the store to disk. */
@NullMarked
package io.actd.actors.applier;

import org.jspecify.annotations.NullMarked;
