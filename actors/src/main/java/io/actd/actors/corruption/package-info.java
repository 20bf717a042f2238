/**
 * Detects a corrupt store by comparing hashes among the members, and replaces it with a snapshot from the leader.
 *
 * <pre>
 *   any member                              each peer
 *   CorruptionChecker ── HashRequest ─────▶ CorruptionChecker: hashes its store at that revision
 *                     ◀─ HashResponse ─────
 *                     ── HashMismatch ────▶ if outvoted: marks its store, stops applying and serving
 *   leader            ◀─ SnapshotRequest ──
 * </pre>
 *
 * <p>Raft is not affected, because that member's log is intact. The snapshot replaces the corrupt store as soon as the
 * member's log has every entry that the snapshot contains. Later entries are then applied to it.
 */
@NullMarked
package io.actd.actors.corruption;

import org.jspecify.annotations.NullMarked;
