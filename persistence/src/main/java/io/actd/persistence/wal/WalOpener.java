package io.actd.persistence.wal;

import com.google.common.io.Closer;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.wal.SegmentReader.ReadResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a WAL and, if it is opened for writing, prepares its tail for the next record. */
final class WalOpener {
    private static final Logger LOG = LoggerFactory.getLogger(Wal.class);
    private static final int COPY_BYTES = 1 << 20;
    private static final String BROKEN = ".broken";

    /**
     * A WAL that was read to its end.
     *
     * @param segments open and locked, in order
     * @param endBytes the end of the last valid record in the last segment
     * @param crc the WAL's checksum up to that offset
     */
    record Opened(WalRecovery recovery, List<Segment> segments, long endBytes, int crc) {}

    private record ScanResult(Segment segment, long endBytes, ReadResult.@Nullable Torn torn, boolean zeroFilled) {}

    private final Disk disk;
    private final Path directory;
    private WalReplay replay = new WalReplay();
    private final Crc32c crc = new Crc32c();

    WalOpener(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /** Returns the segment names in order, and skips other files (spec FM-7). */
    static List<SegmentName> segmentNames(Disk disk, Path directory) throws IOException {
        return disk.list(directory).stream()
                .map(SegmentName::parse)
                .flatMap(Optional::stream)
                .toList();
    }

    /** Reads only the header of the first segment. */
    WalMetadata readMetadata() throws IOException {
        var name = segmentNames(disk, directory).getFirst();
        var path = directory.resolve(name.toString());
        try (var file = disk.openReadOnly(path)) {
            var reader = new SegmentReader(new Segment(name, path, file), crc, true, false);
            replay.startSegment(path);
            while (!replay.isHeaderComplete()) {
                var result = reader.next();
                if (result instanceof ReadResult.Valid record) replay.accept(record);
                else checkHeader(path, result.offset());
            }
            return replay.metadata();
        }
    }

    /** Reads without modifying anything, and ignores a torn tail. */
    WalRecovery read() throws IOException {
        var segments = new ArrayList<Segment>();
        try {
            openAll(segments, false);
            var scanResult = scan(segments, WalOptions.DEFAULTS);
            return replay.finish(scanResult.endBytes());
        } finally {
            closeAll(segments);
        }
    }

    /** Locks and reads the WAL, truncates a torn tail, and ensures that only zeros follow the last record. */
    Opened openForAppend(WalOptions options, Failpoints failpoints) throws IOException {
        var segments = new ArrayList<Segment>();
        boolean opened = false;
        try {
            openAll(segments, true);
            var scanResult = scanNeeded(segments, options);
            if (!scanResult.zeroFilled()) requireTornWrite(scanResult.segment(), scanResult.endBytes());
            var recovery = replay.finish(scanResult.endBytes());
            var tail = scanResult.segment();
            while (!segments.getLast().equals(tail)) setAside(segments.removeLast());
            if (scanResult.torn() != null) repair(tail, scanResult.torn(), failpoints);
            prepareTail(tail, scanResult, options);
            rewrite(tail, scanResult.endBytes());
            failpoints.hit("wal-after-write-again-before-sync");
            makeDurable(tail);
            opened = true;
            return new Opened(recovery, segments, scanResult.endBytes(), crc.value());
        } finally {
            if (!opened) closeAll(segments);
        }
    }

    /** Only for a locked WAL. A reader of a WAL that is being written may see later batches after its end. */
    private void requireTornWrite(Segment tail, long endBytes) throws IOException {
        new SegmentReader(tail, tail.file().size(), endBytes, crc, false).requireOnlyOneBatchFollows();
    }

    private void openAll(List<Segment> into, boolean forWriting) throws IOException {
        for (var name : segmentNames(disk, directory)) {
            var path = directory.resolve(name.toString());
            var file = forWriting ? disk.open(path) : disk.openReadOnly(path);
            into.add(new Segment(name, path, file));
            if (forWriting && !file.tryLock()) throw new IOException(path + " is locked by another process");
        }
        if (into.isEmpty()) throw new IOException("no log in " + directory);
    }

    /**
     * Like {@link #scan(List, WalOptions)}, but first tries to do with the last one or two segments. The earlier ones
     * are usually kept only for peers, and are verified when a peer needs them.
     */
    private ScanResult scanNeeded(List<Segment> segments, WalOptions options) throws IOException {
        for (int from = segments.size() - 1; from >= Math.max(1, segments.size() - 2); from--) {
            if (!areFinishedAndConsecutive(segments.subList(0, from + 1), options)) break;
            try {
                var result = scan(segments.subList(from, segments.size()), options);
                // Under this condition, the WAL may delete the earlier segments at any time.
                if (segments.get(from).name().firstIndex()
                        < replay.finish(result.endBytes()).snapshot().index()) {
                    return result;
                }
            } catch (CorruptWalException e) {
                // The snapshot record is in an earlier segment, or else the scan of all segments finds the error again.
            }
            replay = new WalReplay();
            crc.startFrom(0);
        }
        return scan(segments, options);
    }

    /**
     * Returns whether the names and sizes show that each segment but the last was completed and continued by the next.
     */
    private static boolean areFinishedAndConsecutive(List<Segment> segments, WalOptions options) throws IOException {
        for (int i = 0; i < segments.size() - 1; i++) {
            if (hasPreallocatedSize(segments.get(i), options)) return false;
            if (segments.get(i + 1).name().sequence() != segments.get(i).name().sequence() + 1) return false;
        }
        return true;
    }

    private static boolean hasPreallocatedSize(Segment segment, WalOptions options) throws IOException {
        long size = segment.file().size();
        return size == options.firstSegmentBytes()
                || size == options.segmentBytes()
                || size == WalOptions.DEFAULTS.segmentBytes();
    }

    /**
     * Reads up to the last segment, or up to the last one of a copy that was restored over the directory. Such a copy
     * leaves later segments beside its own, which do not continue it.
     */
    private ScanResult scan(List<Segment> segments, WalOptions options) throws IOException {
        for (int i = 0; i < segments.size() - 1; i++) {
            var result = scan(segments.get(i), i == 0, false);
            var name = result.segment().name();
            var next = segments.get(i + 1);
            if (isUnfinished(result, options) && !continuesChecksum(next)) return result;
            if (next.name().sequence() != name.sequence() + 1) {
                throw new CorruptWalException(
                        next.path(), 0, "the segment before it is missing, the last one is " + name);
            }
        }
        return scan(segments.getLast(), segments.size() == 1, true);
    }

    /**
     * Returns whether a segment still has its preallocated size and unused space. No crash leaves a successor beside
     * such a segment, because it is durably truncated to its last record first (spec FM-25).
     */
    private static boolean isUnfinished(ScanResult result, WalOptions options) throws IOException {
        return hasPreallocatedSize(result.segment(), options)
                && result.endBytes() < result.segment().file().size()
                && result.zeroFilled();
    }

    private boolean continuesChecksum(Segment next) throws IOException {
        try {
            return new SegmentReader(next, crc, false, false).next() instanceof ReadResult.Valid;
        } catch (CorruptWalException otherChecksum) {
            return false;
        }
    }

    private void setAside(Segment segment) throws IOException {
        var aside = directory.resolve(segment.name() + BROKEN);
        LOG.warn(
                "the WAL was rolled back to an earlier copy; renaming a later segment to"
                        + " {}. Keep it until the member serves the expected data",
                aside);
        segment.file().close();
        disk.delete(aside);
        disk.rename(segment.path(), aside);
    }

    private ScanResult scan(Segment segment, boolean first, boolean last) throws IOException {
        var reader = new SegmentReader(segment, crc, first, last);
        replay.startSegment(segment.path());
        var result = reader.next();
        while (result instanceof ReadResult.Valid record) {
            replay.accept(record);
            result = reader.next();
        }
        checkHeader(segment.path(), result.offset());
        if (result instanceof ReadResult.Torn torn) return new ScanResult(segment, torn.offset(), torn, false);
        return new ScanResult(segment, result.offset(), null, reader.isZeroFrom(result.offset()));
    }

    /**
     * Rejects a segment without a header. No crash can cause that, because a segment is renamed only after its header
     * is durable.
     */
    private void checkHeader(Path segment, long offset) {
        if (!replay.isHeaderComplete()) {
            throw new CorruptWalException(segment, offset, "the head of the segment is missing");
        }
    }

    /** Spec FM-34. */
    private void repair(Segment tail, ReadResult.Torn torn, Failpoints failpoints) throws IOException {
        var copy = directory.resolve(tail.name() + BROKEN);
        LOG.warn(
                "truncating torn WAL segment {} at byte {} ({}); backup is in {}",
                tail.path(),
                torn.offset(),
                torn.reason(),
                copy);
        disk.delete(copy);
        try (var to = disk.open(copy)) {
            var bytes = ByteBuffer.allocate(COPY_BYTES);
            for (long at = 0; tail.file().read(bytes.clear(), at) > 0; at += bytes.limit()) {
                to.write(bytes.flip(), at);
            }
            to.sync();
        }
        disk.syncDirectory(directory);
        failpoints.hit("wal-before-repair-truncate");
        tail.file().truncate(torn.offset());
        failpoints.hit("wal-after-repair-truncate-before-sync");
        tail.file().sync();
    }

    /** Spec FM-32. */
    private static void prepareTail(Segment tail, ScanResult scanResult, WalOptions options) throws IOException {
        if (!scanResult.zeroFilled()) tail.file().truncate(scanResult.endBytes());
        boolean initial = scanResult.endBytes() < options.firstSegmentBytes();
        tail.file().preallocate(initial ? options.firstSegmentBytes() : options.segmentBytes());
    }

    /**
     * After a failed sync, the page cache may hold records as clean that never reached the disk, and no later sync
     * would write them. The records that were read are therefore rewritten in place. Earlier segments are durable,
     * because the last one was renamed only after they were synced.
     */
    private static void rewrite(Segment tail, long endBytes) throws IOException {
        var bytes = ByteBuffer.allocate((int) Math.min(COPY_BYTES, endBytes));
        for (long at = 0; at < endBytes; at += bytes.limit()) {
            bytes.clear().limit((int) Math.min(bytes.capacity(), endBytes - at));
            if (tail.file().read(bytes, at) <= 0) throw new IOException(tail.path() + ": ends at byte " + at);
            tail.file().write(bytes.flip(), at);
        }
    }

    /**
     * Everything that was read is treated as durable from now on. A killed process may have left records that it never
     * synced, or a segment whose rename it never synced (D16).
     */
    private void makeDurable(Segment tail) throws IOException {
        tail.file().sync();
        disk.syncDirectory(directory);
        disk.syncDirectory(directory.resolveSibling("."));
    }

    /** Closes all files, even if some fail. */
    static void closeAll(Iterable<Segment> segments) throws IOException {
        try (var closer = Closer.create()) {
            for (var segment : segments) closer.register(segment.file()::close);
        }
    }
}
