/**
 * Snapshots of the store for transfer between members, and the directories that hold stores (§7).
 *
 * <pre>
 *   snapshot = header record* trailer    one byte stream, split into chunks regardless of record boundaries
 *   chunk    = bytes crc:u32             CRC-32C of the stream so far, which also detects a missing chunk
 *   header   = "actdcopy" version:u8 incarnationId:u64 index:u64 term:u64 ids(voters) ids(learners)
 *   ids      = count:u32 id:u64*
 *   record   = bucket:u8 keyBytes:u32 valueBytes:u32 key value      buckets and keys ascending
 *            | 0xff:u8 keyBytes:u32 8:u32 key valueBytes:u32 crc:u32   a revision that the receiver already has
 *   trailer  = 0:u8 records:u64
 * </pre>
 *
 * <p>Numbers are big-endian. The checksum of the last chunk covers the whole snapshot. The leader reads it from a
 * {@link io.actd.statemachine.snapshot.SnapshotEncoder}, and the receiver builds a store with a
 * {@link io.actd.statemachine.snapshot.SnapshotRestorer}. Both hold only a few chunks in memory, whatever the store's
 * size.
 */
@NullMarked
package io.actd.statemachine.snapshot;

import org.jspecify.annotations.NullMarked;
