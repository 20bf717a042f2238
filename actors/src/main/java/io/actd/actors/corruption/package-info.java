/**
 * Members compare their stores. A member with a corrupt store gets the leader's.
 *
 * <pre>
 *   any member                                        every other member
 *   CorruptionChecker ──HashWanted──▶                   CorruptionChecker: hashes its store at that revision, in small steps
 *        ▲  ◀──────────StoreHash───                        │
 *        │ a majority agrees on another hash: StoreDiffers ▼
 *        └───────── the leader sends its store ◀──StoreWanted── marks its store, applies and answers nothing more
 * </pre>
 *
 * Raft and the log are not affected: the log of that member is intact. The leader's store replaces the corrupt one as soon
 * as the member's log has every entry that the leader's store contains. Later entries are then applied to it.
 */
@NullMarked
package io.actd.actors.corruption;

import org.jspecify.annotations.NullMarked;
