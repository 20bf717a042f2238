/**
 * Watches: one {@link io.actd.actors.watch.WatchHub} per member routes events to one
 * {@link io.actd.actors.watch.WatchStream} per Watch RPC. Both are actors; all other classes belong to one of them.
 *
 * <pre>
 *   Applier → WatchHub → WatchStream ─┬─ LiveEventSender ─────┬─ ResponseQueue → WatchResponseSink
 *                                     ├─ HistoryScan ─────────┤
 *                                     └─ LargeRevisionSender ─┘
 * </pre>
 */
@NullMarked
package io.actd.actors.watch;

import org.jspecify.annotations.NullMarked;
