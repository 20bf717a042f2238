package io.actd.persistence.wal;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log of a member, in the on-disk format of etcd (spec formats.md §1).
 *
 * <p>When {@link #append} returns, the batch is durable, unless all it said was a new commit index. After any failure the log
 * takes nothing more: what a failed sync left on disk is unknown, and trying again would hide that. To be used by one thread at a
 * time. While a log is open its files are locked; within this process no other code may open them.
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
    /** [persistent] last one written. */
    private HardState hardState;
    /** [persistent] where the log ends: of the last entry or, if that is later, the last mark. */
    private long lastIndex;
    /** [persistent] index of the last mark: entries up to it may still be written, but are never read again. */
    private long snapshotIndex;

    /** Size from which the last segment is cut. */
    private long segmentBytes;

    /** Bytes written and syncs made since the last segment was begun or opened. */
    private long writtenBytes;

    private long syncs;

    private boolean usable = true;
    /** The part of the log that can be read at this moment. */
    private volatile Extent extent;

    /**
     * The segments that are held, and where the last one ends.
     *
     * @param segments at least one; any of them may be closed once it is held no more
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
        this.extent = new Extent(segments.all(), opened.endBytes());
    }

    Extent extent() {
        return extent;
    }

    /** True if the directory holds at least one segment (spec FM-26). */
    public static boolean exists(Disk disk, Path directory) {
        try {
            return disk.list(directory).stream().anyMatch(name -> name.endsWith(SegmentName.SUFFIX));
        } catch (IOException e) {
            throw new WalWriteException("list", directory, e);
        }
    }

    /** Makes a new log that holds nothing, as {@link #create(Environment, Path, WalMetadata, WalOptions, WalBatch)}. */
    public static Wal create(Environment environment, Path directory, WalMetadata metadata, WalOptions options) {
        return create(environment, directory, metadata, options, new WalBatch(List.of(), null, null, false));
    }

    /**
     * Makes a new log, replacing a directory that holds none. It is built aside and appears complete or not at all (spec FM-26).
     *
     * @param initial first content of the log, without a mark
     */
    public static Wal create(
            Environment environment, Path directory, WalMetadata metadata, WalOptions options, WalBatch initial) {
        if (exists(environment.disk(), directory)) throw new IllegalStateException("there is a log in " + directory);
        try {
            var absolute = directory.toAbsolutePath();
            createFiles(environment, absolute, metadata, options, initial);
            return new Wal(environment, absolute, options, openForAppend(environment, absolute, options));
        } catch (IOException e) {
            throw new WalWriteException("create", directory, e);
        }
    }

    /**
     * Opens an existing log and reads it. A torn end is cut off after a copy of the segment was made (spec FM-34).
     *
     * @throws CorruptWalException if it is damaged otherwise; nothing was changed then
     * @throws WalWriteException if it cannot be read, or is open elsewhere
     */
    public static Wal open(Environment environment, Path directory, WalOptions options) {
        try {
            var absolute = directory.toAbsolutePath();
            var wal = new Wal(environment, absolute, options, openForAppend(environment, absolute, options));
            long snapshotIndex = wal.recovered().snapshot().index();
            wal.segments.release(snapshotIndex, snapshotIndex);
            wal.extent = new Extent(wal.segments.all(), wal.extent.endBytes());
            return wal;
        } catch (IOException e) {
            throw new WalWriteException("open", directory, e);
        }
    }

    /**
     * Reads a log without locking or changing it; a torn end is passed over. Not for a log this process has open.
     *
     * @throws CorruptWalException as {@link #open}
     */
    public static WalRecovery read(Disk disk, Path directory) {
        try {
            return new WalOpener(disk, directory.toAbsolutePath()).read();
        } catch (IOException e) {
            throw new WalWriteException("read", directory, e);
        }
    }

    /**
     * The owner of the log, from its first records; {@link #open} checks the records behind them.
     *
     * @throws CorruptWalException if these can not be read
     */
    public static WalMetadata readMetadata(Disk disk, Path directory) {
        try {
            return new WalOpener(disk, directory.toAbsolutePath()).readMetadata();
        } catch (IOException e) {
            throw new WalWriteException("read", directory, e);
        }
    }

    public WalMetadata metadata() {
        return metadata;
    }

    /** The content of the log when it was opened. */
    public WalRecovery recovered() {
        if (recovered == null) throw new IllegalStateException("the log has been replayed; open it again");
        return recovered;
    }

    /** Gives the memory of {@link #recovered} back. */
    public void releaseRecovered() {
        recovered = null;
    }

    /**
     * Writes the batch behind everything before and, if it owes a sync (spec FM-23), waits for it. A mark lets segments
     * before it go.
     *
     * @throws WalWriteException if the disk fails; this and every later call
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
            else if (writer.positionBytes() >= segmentBytes / 4) preallocator.prepare(bytesPerSync());
            extent = new Extent(segments.all(), writer.positionBytes());
        } catch (IOException e) {
            throw new WalWriteException("append to", segments.tail().path(), writer.positionBytes(), e);
        }
        usable = true;
    }

    /** Makes the last commit index durable and unlocks the files. Closing twice is fine. */
    @Override
    public synchronized void close() {
        try {
            if (usable) {
                usable = false;
                segments.tail().file().sync();
                preallocator.close();
            }
            segments.close();
        } catch (IOException e) {
            throw new WalWriteException("close", segments.tail().path(), e);
        }
    }

    private void write(WalBatch batch) throws IOException {
        long start = environment.clock().nanoTime();
        long before = writer.positionBytes();
        environment.failpoints().hit(WalFailpoints.BEFORE_WRITE);
        for (var entry : batch.entries()) {
            Invariant.check(entry.index() <= lastIndex + 1, "wal-entries-without-gap", entry.index(), lastIndex);
            lastIndex = Math.max(entry.index(), snapshotIndex);
            writer.writeEntry(entry);
        }
        // A mark ahead of the log, and the hard state that commits it, count only together.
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
        options.metrics().recordWrite(environment.clock().nanoTime() - start);
        writtenBytes += writer.positionBytes() - before;
        options.metrics().recordBytesWritten(writer.positionBytes() - before);
        environment.failpoints().hit(WalFailpoints.AFTER_WRITE);
    }

    private void writeSnapshot(@Nullable SnapshotMetadata snapshot) throws IOException {
        if (snapshot == null) return;
        snapshotIndex = Math.max(snapshotIndex, snapshot.index());
        lastIndex = Math.max(lastIndex, snapshotIndex);
        writer.writeSnapshot(snapshot);
    }

    /** 0 if too little was written to tell. */
    private long bytesPerSync() {
        return writtenBytes < segmentBytes / 8 ? 0 : writtenBytes / Math.max(1, syncs);
    }

    private static boolean requiresSync(WalBatch batch) {
        return batch.mustSync() || batch.snapshot() != null || !batch.entries().isEmpty();
    }

    private void sync() throws IOException {
        long start = environment.clock().nanoTime();
        environment.failpoints().hit(WalFailpoints.IN_SYNC);
        segments.tail().file().sync();
        syncs++;
        options.metrics().recordFsync(environment.clock().nanoTime() - start);
        environment.failpoints().hit(WalFailpoints.AFTER_SYNC);
    }

    private void onSnapshotWritten(SnapshotMetadata snapshot, long keepFromIndex) throws IOException {
        environment.failpoints().hit(WalFailpoints.AFTER_SNAPSHOT);
        segments.release(snapshot.index(), keepFromIndex);
    }

    /** Goes on in a new segment (spec FM-25). It gets its name only after both it and the old one are durable. */
    private void rollOver() throws IOException {
        var failpoints = environment.failpoints();
        var old = segments.tail();
        failpoints.hit(WalFailpoints.BEFORE_CUT_TRUNCATE);
        old.file().truncate(writer.positionBytes());
        old.file().sync();

        var spare = preallocator.take();
        writer.moveTo(spare.file());
        segmentBytes = options.segmentBytes();
        writtenBytes = 0;
        syncs = 0;
        writeHeader(writer, metadata);
        if (!hardState.equals(HardState.ZERO)) writer.writeHardState(hardState);
        writer.flush();
        failpoints.hit(WalFailpoints.AFTER_CUT_HEAD);
        spare.file().sync();

        var name = new SegmentName(old.name().sequence() + 1, lastIndex + 1);
        var path = directory.resolve(name.toString());
        failpoints.hit(WalFailpoints.BEFORE_CUT_RENAME);
        environment.disk().rename(spare.path(), path);
        failpoints.hit(WalFailpoints.AFTER_CUT_RENAME);
        environment.disk().syncDirectory(directory);
        segments.add(new Segment(name, path, spare.file()));
        failpoints.hit(WalFailpoints.AFTER_CUT);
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
        environment.failpoints().hit(WalFailpoints.BEFORE_CREATE_RENAME);
        disk.rename(temporary, directory);
        environment.failpoints().hit(WalFailpoints.AFTER_CREATE_RENAME);
        disk.syncDirectory(directory.resolveSibling("."));
    }

    private static void writeHeader(SegmentWriter writer, WalMetadata metadata) throws IOException {
        writer.writeCrc();
        writer.writeMetadata(metadata);
    }

    private static WalOpener.Opened openForAppend(Environment environment, Path directory, WalOptions options)
            throws IOException {
        return new WalOpener(environment.disk(), directory).openForAppend(options, environment.failpoints());
    }
}
