package io.actd.persistence.wal;

import com.google.common.base.Throwables;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Disk.DiskFile;
import io.actd.persistence.environment.Failpoints;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * Preallocates the next segment, so that a rollover does not wait for space to be allocated and zeroed (spec FM-25).
 * Used by the WAL's thread; only the allocation runs in the background.
 *
 * <p>A sync is faster if it overwrites zeros than if it allocates blocks, but the zeros double the bytes written. That
 * pays off only for small syncs. While the syncs are large, the next segment is therefore a sparse file. If they become
 * small again, the sparse segment is filled with zeros in steps, just ahead of the records.
 */
final class SegmentPreallocator implements Closeable {
    /** About as much as a journaling file system writes to allocate blocks. */
    private static final long LARGE_SYNC_BYTES = 16 << 10;

    /** The moving average of the sync size spans about this many syncs. */
    private static final int AVERAGED_SYNCS = 8;

    private static final int ZEROS_PER_STEP_BYTES = 256 << 10;

    /** A sparse file reserves no space, so the disk must have this much free. */
    private static final long MIN_FREE_BYTES_FOR_SPARSE = 1L << 30;

    /** A locked, zero-filled file of segment size, under a name that readers skip. */
    record Spare(Path path, DiskFile file, boolean sparse) {}

    private final Disk disk;
    private final Path directory;
    private final long segmentBytes;
    private final Executor background;
    private final Failpoints failpoints;
    private @Nullable FutureTask<Spare> pending;
    private int takenCount;
    private long bytesPerSync;
    /** The current segment may have holes from this offset on. */
    private long allocatedBytes = Long.MAX_VALUE;

    /** The newest spare, which nothing else closes if the WAL fails before it has become a segment. */
    private volatile @Nullable DiskFile lastFile;

    SegmentPreallocator(Disk disk, Path directory, WalOptions options, Failpoints failpoints) {
        this.disk = disk;
        this.directory = directory;
        this.segmentBytes = options.segmentBytes();
        this.background = options.background();
        this.failpoints = failpoints;
    }

    /**
     * Notes the size of a sync, and writes zeros after its records if that speeds up the next syncs.
     *
     * @param endBytes the end of the last record in the current segment
     */
    void beforeSync(DiskFile current, long endBytes, long unsyncedBytes) throws IOException {
        bytesPerSync += (unsyncedBytes - bytesPerSync) / AVERAGED_SYNCS;
        if (endBytes < allocatedBytes || bytesPerSync >= LARGE_SYNC_BYTES) return;
        allocatedBytes = Math.min(endBytes + ZEROS_PER_STEP_BYTES, segmentBytes);
        current.writeZeros(TornWriteDetector.nextSector(endBytes), allocatedBytes);
    }

    /** Starts allocating the next segment, unless that has been done. */
    void prepare() {
        if (pending == null) background.execute(newTask());
    }

    private FutureTask<Spare> newTask() {
        var path = directory.resolve(takenCount % 2 + ".tmp");
        boolean withoutZeros = bytesPerSync >= LARGE_SYNC_BYTES;
        var task = new FutureTask<>(() -> allocate(path, withoutZeros));
        pending = task;
        return task;
    }

    /**
     * Returns the next segment. Allocates it inline if the background executor has not started to, because it may be
     * busy for long. Also retries inline after a background failure, because there may be space now.
     */
    Spare take() throws IOException {
        var prepared = pending;
        Spare spare;
        try {
            spare = await(prepared == null ? newTask() : prepared);
        } catch (IOException e) {
            if (prepared == null || prepared.state() != Future.State.FAILED) throw e;
            spare = await(newTask());
        }
        pending = null;
        takenCount++;
        allocatedBytes = spare.sparse() ? 0 : Long.MAX_VALUE;
        return spare;
    }

    private static Spare await(FutureTask<Spare> task) throws IOException {
        task.run();
        try {
            return task.get();
        } catch (ExecutionException e) {
            var cause = e.getCause();
            if (cause instanceof UncheckedIOException io) throw new IOException(io.getMessage(), io);
            if (cause != null) Throwables.throwIfUnchecked(cause);
            throw new IllegalStateException(cause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for the next segment", e);
        }
    }

    /** Deletes the unused spare segment. */
    void deleteSpare() throws IOException {
        if (pending == null || pending.state() == Future.State.FAILED) return;
        var spare = take();
        spare.file().close();
        disk.delete(spare.path());
    }

    /** Releases the spare segment and its lock, without writing to the disk. */
    @Override
    public void close() throws IOException {
        if (pending != null) pending.cancel(false);
        var file = lastFile;
        if (file != null) file.close();
    }

    private Spare allocate(Path path, boolean withoutZeros) {
        try {
            long freeBytes = disk.usableBytes(directory);
            // On a disk that is nearly full, the zeros would take the space that the store needs now.
            boolean sparse = freeBytes < 2 * segmentBytes || (withoutZeros && freeBytes >= MIN_FREE_BYTES_FOR_SPARSE);
            var file = disk.open(path);
            lastFile = file;
            try {
                if (!file.tryLock()) throw new IOException(path + " is locked by another process");
                file.truncate(0); // a leftover file may contain anything
                if (sparse) file.write(ByteBuffer.allocate(1), segmentBytes - 1);
                else file.preallocate(segmentBytes);
                file.sync();
            } catch (IOException e) {
                file.close();
                throw e;
            }
            failpoints.hit("wal-after-prepare-segment");
            return new Spare(path, file, sparse);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot make " + path + " ready: " + e.getMessage(), e);
        }
    }
}
