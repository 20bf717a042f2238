/**
 * Finds and repairs damage in the store. The {@link StoreRepairer} fetches damaged records from any peer (ADR 25). The
 * {@link CorruptionChecker} compares the stores, and a snapshot from the leader replaces one that is outvoted.
 *
 * <pre>
 *   any member                                each peer
 *   StoreRepairer     ── RecordRequest ─────▶ StoreRepairer: reads its intact copies
 *                     ◀─ RecordResponse ─────
 *   CorruptionChecker ── HashRequest ───────▶ CorruptionChecker: hashes its store at that revision
 *                     ◀─ HashResponse ───────
 *                     ── HashMismatch ──────▶ if outvoted: marks its store, stops applying and serving
 *   leader            ◀─ HeartbeatResponse ── asks for a snapshot
 * </pre>
 *
 * <p>Raft is not affected, because that member's log is intact. The snapshot replaces the corrupt store as soon as the
 * member's log has every entry that the snapshot contains. Later entries are then applied to it.
 */
@NullMarked
package io.actd.actors.corruption;

import org.jspecify.annotations.NullMarked;
