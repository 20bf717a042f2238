/**
 * Sends a snapshot from the leader to a follower that needs entries which the leader has discarded (§7).
 *
 * <pre>
 *  leader                                           follower
 *  RaftNode ─spawns─▶ SnapshotSender ──chunks──▶ SnapshotReceiver ──▶ SnapshotRestorer, in a new directory
 *     ▲                  │      ▲ ◀──acks────────────┘   │
 *     └─── Finished ─────┘     a window of chunks        │ Opened, when the Raft core requests it
 *  then the core sends InstallSnapshot ─────────▶ RaftNode: metadata to the WAL, then the store to the applier
 * </pre>
 *
 * <p>Chunks travel separately from heartbeats and are read and written on the blocking dispatcher, so they delay
 * neither heartbeats nor the applier.
 */
@NullMarked
package io.actd.actors.snapshot;

import org.jspecify.annotations.NullMarked;
