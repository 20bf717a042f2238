/**
 * Writes, finds and reads the files of {@code actdctl backup run}. They are in a directory, or under the same names in
 * a bucket, which they reach through a {@link io.actd.extensions.backup.files.Spool}. This package uses neither members
 * nor their stores.
 *
 * <pre>
 *   DIR/lock                                    locked by the process that writes
 *   DIR/cluster                                 the ID of the cluster
 *   DIR/20261220T104207Z/                       a series: an unbroken history, by the time it began
 *       20261220T104207Z-r121.changes           the log, from the entry that wrote revision 121 or a later one
 *       20261220T104212Z-r130.db                a snapshot at revision 130, as etcd writes it
 *       20261220T114207Z-r5231.changes.part     still being written, or left by a killed process
 *
 *   changes = "actdchg1" record* end
 *   record  = bytes:u32 type:u8 millis:u64 message crc:u32
 *   end     = 0:u32 0:u8 millis:u64 crc:u32     always the last record
 * </pre>
 *
 * <p>Numbers are big endian. {@code bytes} is the length of the message. {@code millis} is the time at which it was
 * received, since the epoch, and never decreases. {@code crc} is the CRC-32C of the file up to here, without the other
 * checksums, so it also shows that a record is missing.
 *
 * <p>The messages are responses of the server. Type 4 is a {@code ReadLogResponse}, a page of the log. Each file begins
 * with an empty page that says where its entries begin. Type 2 is the {@code HashKVResponse} for the revision of a
 * snapshot. Type 5 is a page that shrinks by compression: its uncompressed length as a u32, and an LZ4 block.
 *
 * <p>actd 0.1.0 and 0.2.0 wrote two more types. Type 1 is a {@code WatchResponse} of a watch of all keys, and type 3
 * the {@code LeaseTimeToLiveResponse} for a lease that a later event uses. They count only in a series without a log.
 *
 * <p>In an encrypted backup, each of these files is the content of an encrypted one. {@code KEYS} identifies the public
 * keys, and {@code END} is a {@link io.actd.extensions.backup.files.LogEnd}.
 *
 * <pre>
 *   DIR/manifest                                       the files that must exist
 *   DIR/20261220T104207Z/
 *       20261220T104207Z-r121.kKEYS.END.changes.age    changes, or the journal of a killed process
 *       20261220T104212Z-r130.kKEYS.db.age             a snapshot
 *       20261220T114207Z-r5231.kKEYS.journal           still being written, or left by a killed process
 *       changes.part                                   the encrypted file that will replace the journal
 *
 *   journal = "actdjnl1" frame*
 *   frame   = endBytes:u32 messageBytes:u32 crc:u32 END message crc:u32
 * </pre>
 *
 * <p>The {@code message} of a frame is one encrypted {@code record}. Each {@code crc} covers the frame up to there.
 */
@NullMarked
package io.actd.extensions.backup.files;

import org.jspecify.annotations.NullMarked;
