package io.actd.persistence.wal;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Failpoints;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments on disk: released ones that wait to be purged, followed by those that are still needed and therefore
 * locked (spec FM-27, FM-28).
 */
final class SegmentList implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Wal.class);

    /** The limit for segments that are retained only for lagging peers, unless a snapshot is larger. */
    private static final long RETAINED_BYTES = 2L << 30;

    private final Disk disk;
    private final WalOptions options;
    private final Failpoints failpoints;
    private final Deque<Path> released = new ArrayDeque<>();
    /** Released segments beyond {@code maxWals}, which the background executor deletes. */
    private final Queue<Path> purged = new ConcurrentLinkedQueue<>();

    private final Deque<Segment> locked;
    private List<Segment> all;

    /** The sequence number of the first segment that a restart needs. */
    private long needed;
    /** This many segments stay locked although they are not needed. */
    volatile int retained;

    /** See {@link Wal#setSnapshotSize}. */
    volatile LongSupplier snapshotBytes = () -> 0;

    SegmentList(Disk disk, WalOptions options, Failpoints failpoints, List<Segment> segments) {
        this.disk = disk;
        this.options = options;
        this.failpoints = failpoints;
        this.locked = new ArrayDeque<>(segments);
        this.all = List.copyOf(segments);
    }

    Segment tail() {
        return locked.getLast();
    }

    void add(Segment tail) {
        locked.addLast(tail);
        all = List.copyOf(locked);
    }

    /** Returns an immutable list of the locked segments, in order. */
    List<Segment> all() {
        return all;
    }

    /**
     * Releases the segments before the one that contains {@code index}, which a snapshot now covers. Those with entries
     * from {@code keepFrom} on are retained as long as there is enough disk space.
     */
    void release(long index, long keepFrom) throws IOException {
        needed = sequenceOf(index);
        long first = needed;
        if (keepFrom < index) {
            long usableBytes = disk.usableBytes(tail().path().resolveSibling("."));
            long retainableBytes = retainableBytes(snapshotBytes.getAsLong(), usableBytes);
            first = Math.max(sequenceOf(keepFrom), needed - retainableBytes / options.segmentBytes());
        }
        while (locked.size() > retained && locked.getFirst().name().sequence() < first) releaseFirst();
        purge();
    }

    private void releaseFirst() throws IOException {
        var segment = locked.removeFirst();
        segment.file().close();
        released.addLast(segment.path());
        all = List.copyOf(locked);
    }

    /** Leaves the oldest segment to {@link #deletePurged}, unless a restart needs it. Returns whether it has. */
    boolean purgeOldest() throws IOException {
        if (options.maxWals() == 0) return false;
        if (released.isEmpty() && locked.getFirst().name().sequence() < needed) releaseFirst();
        return !released.isEmpty() && purged.add(released.removeFirst());
    }

    /** Once a peer lacks more of the log than a snapshot would take, sending another snapshot is cheaper. */
    static long retainableBytes(long snapshotBytes, long usableBytes) {
        return Math.min(Math.max(RETAINED_BYTES, snapshotBytes), usableBytes / 4);
    }

    private long sequenceOf(long index) {
        long sequence = locked.getFirst().name().sequence();
        for (var segment : locked) {
            if (segment.name().firstIndex() < index) sequence = segment.name().sequence();
        }
        return sequence;
    }

    private void purge() {
        if (options.maxWals() == 0) return;
        while (!released.isEmpty() && released.size() + locked.size() > options.maxWals()) {
            purged.add(released.removeFirst());
        }
        if (!purged.isEmpty()) options.background().execute(this::deletePurged);
    }

    /**
     * Deletes strictly the oldest first, because a WAL with a gap does not open. The next purge retries after a
     * failure.
     */
    synchronized void deletePurged() {
        for (Path path; (path = purged.peek()) != null; purged.remove()) {
            failpoints.hit("wal-before-purge");
            try (var file = disk.open(path)) {
                if (!file.tryLock()) {
                    LOG.warn("{} is no longer needed but locked by another process", path);
                    return;
                }
                disk.delete(path);
            } catch (IOException e) {
                LOG.warn("{} is no longer needed but cannot be deleted", path, e);
                return;
            }
        }
    }

    @Override
    public void close() throws IOException {
        WalOpener.closeAll(locked);
    }
}
