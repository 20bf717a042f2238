/**
 * The write-ahead log: segments in the on-disk format of etcd (spec formats.md §1), and the Pekko Persistence journal
 * over them. The process opens a {@link io.actd.persistence.wal.Wal}, registers it with
 * {@link io.actd.persistence.wal.WalExtension}, and the {@code WalWriter} actor writes through
 * {@link io.actd.persistence.wal.WalJournal}.
 *
 * <pre>
 *   WalWriter ── WalJournal ── Wal ─┬─ SegmentWriter ── Crc32c        append
 *                                   ├─ SegmentPreallocator           the next segment
 *                                   ├─ SegmentList                   locks, release, purge
 *                                   └─ WalOpener ── SegmentReader ── TornWriteDetector
 *                                                └── WalReplay        recover
 * </pre>
 */
@NullMarked
package io.actd.persistence.wal;

import org.jspecify.annotations.NullMarked;
