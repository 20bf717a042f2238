/**
 * Snapshots of the store for transfer between members, and the directories that hold stores (§7).
 *
 * <pre>
 *   snapshot = header record* trailer    one byte stream, split into chunks regardless of record boundaries
 *   chunk    = bytes crc:u32             CRC-32C of the stream so far, which also detects a missing chunk
 *   header   = "actdcopy" version:u8 incarnationId:u64 index:u64 term:u64 ids(voters) ids(learners)
 *   ids      = count:u32 id:u64*
 *   record   = type:i8 keyBytes:u32 valueBytes:u32 key value
 *   trailer  = 0:u8 records:u64
 *
 *   type            key                      value
 *   a bucket        that of the record       that of the record; buckets and keys are ascending
 *   -2 CHECKPOINT   empty                    the next part of the checkpoint of the key index
 *   -3 FILES        the last file's number   the numbers of the kept files to reuse; only as the first record
 *   -4 FILE_PART    a file's number          the next bytes of that blob file
 *   -5 POINTER      that of a revision       its location, in the bytes so far or in the next part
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
