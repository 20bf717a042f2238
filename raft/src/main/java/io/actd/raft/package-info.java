/**
 * The Raft core: events in, effects out.
 *
 * <p>Every event enters through {@link io.actd.raft.Raft#on}. The core has no clock (it counts
 * {@link io.actd.raft.Event.Tick}s), no random source of its own, no I/O, no logging and no threads. Its caller (the
 * {@code RaftNode} actor, a test, the simulation) feeds it one event at a time and executes the returned effects in
 * order.
 *
 * <pre>
 *  Event ──▶ Raft.on ──▶ Effects, in order
 *                           Persist   hard state, entries; then send
 *                           Send      depends on no pending write
 *                           Commit    entries to apply
 *                           ReadReady linearizable reads may run at this index
 * </pre>
 */
@NullMarked
package io.actd.raft;

import org.jspecify.annotations.NullMarked;
