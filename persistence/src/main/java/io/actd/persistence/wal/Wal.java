package io.actd.persistence.wal;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log of a member, in etcd's on-disk format (spec formats.md §1).
 *
 * <p>When {@link #append} returns, the batch is durable, unless it only advanced the commit index. After any failure
 * the WAL rejects further appends: the state on disk after a failed sync is unknown, and a retry would hide that. Use
 * it from one thread at a time. The files of an open WAL are locked, and no other code in this process may open them.
 */
public final class Wal implements AutoCloseable {
    private final Environment environment;
    private final Path directory;
    private final WalOptions options;
    private final WalMetadata metadata;
    private final SegmentPreallocator preallocator;
    private final SegmentList segments;
    private final SegmentWriter writer;
    private @Nullable WalRecovery recovered;
    /** [persistent] the last one written. */
    private HardState hardState;
    /** [persistent] the index of the last entry, or of the last snapshot if that is later. */
    private long lastIndex;
    /** [persistent] the index of the last snapshot. Entries up to it may still be written, but are never read again. */
    private long snapshotIndex;

    /** The size at which the last segment is rolled over. */
    private long segmentBytes;

    private long unsyncedBytes;
    private boolean usable = true;
    /** The part of the WAL that is currently readable. */
    private volatile Extent extent;

    /**
     * The locked segments, and the end of the last one.
     *
     * @param segments at least one; any of them may be closed once it is released
     */
    record Extent(List<Segment> segments, long endBytes) {}

    private Wal(Environment environment, Path directory, WalOptions options, WalOpener.Opened opened)
            throws IOException {
        this.environment = environment;
        this.directory = directory;
        this.options = options;
        this.recovered = opened.recovery();
        this.metadata = opened.recovery().metadata();
        this.hardState = opened.recovery().hardState();
        this.lastIndex = opened.recovery().lastIndex();
        this.snapshotIndex = opened.recovery().snapshot().index();
        this.segments = new SegmentList(environment.disk(), options, environment.failpoints(), opened.segments());
        this.preallocator = new SegmentPreallocator(environment.disk(), directory, options, environment.failpoints());
        this.segmentBytes = Math.min(segments.tail().file().size(), options.segmentBytes());
        this.writer = new SegmentWriter(segments.tail().file(), opened.endBytes(), opened.crc());
        segments.release(snapshotIndex, snapshotIndex);
        this.extent = new Extent(segments.all(), opened.endBytes());
    }

    /**
     * From now on, keeps the last {@link WalOptions#maxWals} segments readable, for a reader that is no peer. They
     * would be on disk anyway. Thread-safe.
     */
    public void retainSegments() {
        segments.retained = options.maxWals() > 0 ? options.maxWals() : WalOptions.DEFAULTS.maxWals();
    }

    /**
     * Tells the WAL the current size of a snapshot in bytes. It retains up to that much for lagging peers, but no more
     * than a quarter of the free disk space. Thread-safe.
     */
    public void setSnapshotSize(LongSupplier bytes) {
        segments.snapshotBytes = bytes;
    }

    /**
     * Returns the index at which the log begins that is readable and cheaper to send than a snapshot. Applying entries
     * takes longer than loading as many bytes of a snapshot, so that log has at most half the size, plus the current
     * segment. Thread-safe.
     *
     * @param maxSegments limits the log further; 0 for no limit
     */
    public long firstIndexCheaperThanSnapshot(int maxSegments) {
        var readable = extent.segments();
        long count = 1 + segments.snapshotBytes.getAsLong() / 2 / options.segmentBytes();
        if (maxSegments > 0) count = Math.min(count, maxSegments);
        return readable.get((int) Math.max(0, readable.size() - count)).name().firstIndex();
    }

    Extent extent() {
        return extent;
    }

    /**
     * Returns true if the directory has at least one segment (spec FM-26).
     *
     * @throws WalWriteException if the directory cannot be listed
     */
    public static boolean exists(Disk disk, Path directory) {
        return attempt("list", directory, () -> disk.list(directory).stream()
                .anyMatch(name -> name.endsWith(SegmentName.SUFFIX)));
    }

    /** Creates an empty WAL; see {@link #create(Environment, Path, WalMetadata, WalOptions, WalBatch)}. */
    public static Wal create(Environment environment, Path directory, WalMetadata metadata, WalOptions options) {
        return create(environment, directory, metadata, options, new WalBatch(List.of(), null, null, false));
    }

    /**
     * Creates a WAL, replacing a directory that has no segments. It is built in a temporary directory and appears
     * atomically (spec FM-26).
     *
     * @param initial the first content, without a snapshot
     * @throws IllegalStateException if the directory has a WAL
     * @throws WalWriteException if the disk fails
     */
    public static Wal create(
            Environment environment, Path directory, WalMetadata metadata, WalOptions options, WalBatch initial) {
        if (exists(environment.disk(), directory)) throw new IllegalStateException("there is a log in " + directory);
        return attempt("create", directory, () -> {
            var absolute = directory.toAbsolutePath();
            createFiles(environment, absolute, metadata, options, initial);
            return openForAppend(environment, absolute, options);
        });
    }

    /**
     * Opens and reads an existing WAL. A torn tail is truncated after the segment has been backed up (spec FM-34). If
     * an earlier copy of the WAL was restored over the directory, the segments that were created after the copy are set
     * aside.
     *
     * @throws CorruptWalException for any other corruption; nothing is modified in that case
     * @throws WalWriteException if it cannot be read, or is open elsewhere
     */
    public static Wal open(Environment environment, Path directory, WalOptions options) {
        return attempt("open", directory, () -> openForAppend(environment, directory.toAbsolutePath(), options));
    }

    /**
     * Reads a WAL without locking or modifying it, and ignores a torn tail. Must not be used on a WAL that this process
     * has open.
     *
     * @throws CorruptWalException as in {@link #open}
     */
    public static WalRecovery read(Disk disk, Path directory) {
        return attempt("read", directory, () -> new WalOpener(disk, directory.toAbsolutePath()).read());
    }

    /**
     * Reads only the member and cluster ids from the first records; {@link #open} validates the rest.
     *
     * @throws CorruptWalException if these records are invalid
     */
    public static WalMetadata readMetadata(Disk disk, Path directory) {
        return attempt("read", directory, () -> new WalOpener(disk, directory.toAbsolutePath()).readMetadata());
    }

    /**
     * Returns the content of the WAL at the time it was opened.
     *
     * @throws IllegalStateException after {@link #releaseRecovered}
     */
    public WalRecovery recovered() {
        if (recovered == null) throw new IllegalStateException("the log has been replayed; open it again");
        return recovered;
    }

    /** Frees the memory of {@link #recovered}, which must not be called afterwards. */
    public void releaseRecovered() {
        recovered = null;
    }

    /**
     * Appends a batch and syncs it if required (spec FM-23). A snapshot releases the segments before it.
     *
     * @throws WalWriteException if the disk fails
     * @throws IllegalStateException if an earlier append failed, or the WAL is closed
     */
    public synchronized void append(WalBatch batch) {
        if (!usable) throw new IllegalStateException("the log in " + directory + " has failed or is closed");
        usable = false;
        try {
            write(batch);
            if (requiresSync(batch)) sync();
            boolean mayRollOver = !batch.entries().isEmpty() || batch.hardState() != null;
            if (batch.snapshot() != null) onSnapshotWritten(batch.snapshot(), batch.keepFromIndex());
            if (mayRollOver && writer.positionBytes() >= segmentBytes) rollOver();
            else if (writer.positionBytes() >= segmentBytes / 4) preallocator.prepare();
            extent = new Extent(segments.all(), writer.positionBytes());
        } catch (IOException e) {
            throw new WalWriteException("append to", segments.tail().path(), writer.positionBytes(), e);
        }
        usable = true;
    }

    /**
     * Deletes the oldest segment, even if it is retained for a peer or a backup. Thread-safe.
     *
     * @return false if a restart needs that segment, or {@link WalOptions#maxWals} keeps all segments
     * @throws WalWriteException if the segment cannot be closed
     */
    public boolean deleteOldestSegment() {
        synchronized (this) {
            if (!usable || !attempt("close a segment in", directory, segments::purgeOldest)) return false;
            extent = new Extent(segments.all(), extent.endBytes());
        }
        segments.deletePurged();
        return true;
    }

    /** Makes the last commit index durable and unlocks the files. Idempotent. */
    @Override
    public synchronized void close() {
        try (segments;
                preallocator) {
            if (usable) {
                usable = false;
                segments.tail().file().sync();
                preallocator.deleteSpare();
            }
        } catch (IOException e) {
            throw new WalWriteException("close", segments.tail().path(), e);
        }
    }

    private void write(WalBatch batch) throws IOException {
        long start = environment.clock().nanoTime();
        long before = writer.positionBytes();
        environment.failpoints().hit("wal-before-write");
        for (var entry : batch.entries()) {
            Invariant.check(entry.index() <= lastIndex + 1, "wal-entries-without-gap", entry.index(), lastIndex);
            lastIndex = Math.max(entry.index(), snapshotIndex);
            writer.writeEntry(entry);
        }
        // A snapshot beyond the commit index takes effect only together with the hard state that commits it.
        boolean ahead = batch.snapshot() != null
                && batch.entries().isEmpty()
                && batch.snapshot().index() > hardState.commitIndex();
        if (ahead) writeSnapshot(batch.snapshot());
        if (batch.hardState() != null && !batch.hardState().equals(HardState.ZERO)) {
            hardState = batch.hardState();
            writer.writeHardState(hardState);
        }
        if (!ahead) writeSnapshot(batch.snapshot());
        writer.flush();
        options.metrics().walWrite(environment.clock().nanoTime() - start);
        unsyncedBytes += writer.positionBytes() - before;
        options.metrics().walBytes(writer.positionBytes() - before);
        environment.failpoints().hit("wal-after-write-before-sync");
    }

    private void writeSnapshot(@Nullable SnapshotMetadata snapshot) throws IOException {
        if (snapshot == null) return;
        snapshotIndex = Math.max(snapshotIndex, snapshot.index());
        lastIndex = Math.max(lastIndex, snapshotIndex);
        writer.writeSnapshot(snapshot);
    }

    private static boolean requiresSync(WalBatch batch) {
        return batch.mustSync() || batch.snapshot() != null || !batch.entries().isEmpty();
    }

    private void sync() throws IOException {
        long start = environment.clock().nanoTime();
        options.metrics().walFsyncStarted();
        preallocator.beforeSync(segments.tail().file(), writer.positionBytes(), unsyncedBytes);
        unsyncedBytes = 0;
        environment.failpoints().hit("wal-in-sync");
        segments.tail().file().sync();
        options.metrics().walFsync(environment.clock().nanoTime() - start);
        environment.failpoints().hit("wal-after-sync");
    }

    private void onSnapshotWritten(SnapshotMetadata snapshot, long keepFromIndex) throws IOException {
        environment.failpoints().hit("wal-after-mark");
        segments.release(snapshot.index(), keepFromIndex);
    }

    /**
     * Continues in a new segment (spec FM-25), which gets its final name only after both it and the old one are
     * durable.
     */
    private void rollOver() throws IOException {
        var failpoints = environment.failpoints();
        var old = segments.tail();
        failpoints.hit("wal-before-cut-truncate");
        old.file().truncate(writer.positionBytes());
        old.file().sync();

        var spare = preallocator.take();
        writer.moveTo(spare.file());
        segmentBytes = options.segmentBytes();
        writeHeader(writer, metadata);
        if (!hardState.equals(HardState.ZERO)) writer.writeHardState(hardState);
        writer.flush();
        failpoints.hit("wal-after-cut-head-before-sync");
        spare.file().sync();

        var name = new SegmentName(old.name().sequence() + 1, lastIndex + 1);
        var path = directory.resolve(name.toString());
        failpoints.hit("wal-before-cut-rename");
        environment.disk().rename(spare.path(), path);
        failpoints.hit("wal-after-cut-rename-before-dirsync");
        environment.disk().syncDirectory(directory);
        segments.add(new Segment(name, path, spare.file()));
        failpoints.hit("wal-after-cut");
    }

    private static void createFiles(
            Environment environment, Path directory, WalMetadata metadata, WalOptions options, WalBatch initial)
            throws IOException {
        var disk = environment.disk();
        var temporary = directory.resolveSibling(directory.getFileName() + ".tmp");
        disk.delete(temporary);
        disk.createDirectories(temporary);
        try (var file = disk.open(temporary.resolve(SegmentName.FIRST.toString()))) {
            file.preallocate(options.firstSegmentBytes());
            var writer = new SegmentWriter(file, 0, 0);
            writeHeader(writer, metadata);
            writer.writeSnapshot(SnapshotMetadata.NONE);
            for (var entry : initial.entries()) writer.writeEntry(entry);
            if (initial.hardState() != null) writer.writeHardState(initial.hardState());
            writer.flush();
            file.sync();
        }
        disk.syncDirectory(temporary);
        disk.delete(directory);
        environment.failpoints().hit("wal-before-create-rename");
        disk.rename(temporary, directory);
        environment.failpoints().hit("wal-after-create-rename-before-dirsync");
        disk.syncDirectory(directory.resolveSibling("."));
    }

    private static void writeHeader(SegmentWriter writer, WalMetadata metadata) throws IOException {
        writer.writeCrc();
        writer.writeMetadata(metadata);
    }

    private static Wal openForAppend(Environment environment, Path directory, WalOptions options) throws IOException {
        var opened = new WalOpener(environment.disk(), directory).openForAppend(options, environment.failpoints());
        try {
            return new Wal(environment, directory, options, opened);
        } catch (Throwable failure) {
            WalOpener.closeAll(opened.segments());
            throw failure;
        }
    }

    private static <T> T attempt(String action, Path directory, UncheckedIo.Call<T> call) {
        try {
            return call.call();
        } catch (IOException e) {
            throw new WalWriteException(action, directory, e);
        }
    }
}
