/**
 * Watches: one {@link io.actd.actors.watch.WatchHub} per member routes events to one
 * {@link io.actd.actors.watch.WatchStream} per Watch RPC.
 */
@NullMarked
package io.actd.actors.watch;

import org.jspecify.annotations.NullMarked;
