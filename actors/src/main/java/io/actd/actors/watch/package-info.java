/** The watch hub and the watch streams. */
@NullMarked
package io.actd.actors.watch;

import org.jspecify.annotations.NullMarked;
