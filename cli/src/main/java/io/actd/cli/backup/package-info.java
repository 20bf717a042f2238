/**
 * Writes, finds and reads the files of {@code actdctl backup run}. They are in a directory, or under the same names in
 * a bucket, which they reach through a {@link io.actd.cli.backup.Spool}. This package uses neither members nor their stores.
 *
 * <pre>
 *   DIR/lock                                    locked by the process that writes
 *   DIR/20261220T104207Z/                       a series: an unbroken history, by the time it began
 *       20261220T104207Z-r121.changes           all changes from revision 121 on, up to those of the next file
 *       20261220T104212Z-r130.db                a snapshot at revision 130, as etcd writes it
 *       20261220T114207Z-r5231.changes.part     still being written, or left by a killed process
 *
 *   changes = "actdchg1" record* end
 *   record  = bytes:u32 type:u8 millis:u64 message crc:u32
 *   end     = 0:u32 0:u8 millis:u64 crc:u32     always the last record
 * </pre>
 *
 * Numbers are big endian. {@code bytes} is the length of the message. {@code millis} is the time of receipt, since the epoch; it
 * never decreases. {@code crc} is the CRC-32C of the whole file up to here without the other checksums, so it also shows that a
 * record is missing. Messages are server responses: type 1 is a {@code WatchResponse} of a watch of all keys,
 * 2 a {@code HashKVResponse} to compare with, 3 the {@code LeaseTimeToLiveResponse} of a lease that a later change uses, 4 a
 * {@code ReadLogResponse}. A series of actd has type 4 instead of 3: each file begins with an empty page that says where its log
 * entries begin, and an entry precedes its events. The first {@code WatchResponse} of a file is the one that created the watch. A
 * revision may be repeated; a revision of which a file has only a part does not count.
 */
@NullMarked
package io.actd.cli.backup;

import org.jspecify.annotations.NullMarked;
