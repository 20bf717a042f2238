package io.actd.persistence.wal;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Disk.DiskFile;
import io.actd.persistence.environment.Failpoints;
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
 */
final class SegmentPreallocator {
    /**
     * Written zeros speed up small syncs. For syncs of this size they only double the I/O, so the next segment is a
     * sparse file.
     */
    private static final long LARGE_SYNC_BYTES = 256 << 10;

    /** A sparse file reserves no space, so the disk must have this much free. */
    private static final long MIN_FREE_BYTES_FOR_SPARSE = 1L << 30;

    /** A locked, zero-filled file of segment size, under a name that readers skip. */
    record Spare(Path path, DiskFile file) {}

    private final Disk disk;
    private final Path directory;
    private final long segmentBytes;
    private final Executor background;
    private final Failpoints failpoints;
    private @Nullable FutureTask<Spare> pending;
    private int takenCount;
    private boolean sparse;

    SegmentPreallocator(Disk disk, Path directory, WalOptions options, Failpoints failpoints) {
        this.disk = disk;
        this.directory = directory;
        this.segmentBytes = options.segmentBytes();
        this.background = options.background();
        this.failpoints = failpoints;
    }

    /**
     * Starts allocating the next segment, unless that has been done.
     *
     * @param bytesPerSync the average in the current segment
     */
    void prepare(long bytesPerSync) {
        if (pending != null) return;
        sparse = bytesPerSync >= LARGE_SYNC_BYTES;
        background.execute(newTask());
    }

    private FutureTask<Spare> newTask() {
        var path = directory.resolve(takenCount % 2 + ".tmp");
        boolean withoutZeros = sparse;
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
        return spare;
    }

    private static Spare await(FutureTask<Spare> task) throws IOException {
        task.run();
        try {
            return task.get();
        } catch (ExecutionException e) {
            var cause = e.getCause();
            if (cause instanceof UncheckedIOException io) throw new IOException(io.getMessage(), io);
            if (cause instanceof RuntimeException other) throw other;
            if (cause instanceof Error other) throw other;
            throw new IllegalStateException(cause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for the next segment", e);
        }
    }

    /** Deletes the unused spare segment. */
    void close() throws IOException {
        if (pending == null || pending.state() == Future.State.FAILED) return;
        var spare = take();
        spare.file().close();
        disk.delete(spare.path());
    }

    private Spare allocate(Path path, boolean withoutZeros) {
        try {
            var file = disk.open(path);
            try {
                if (!file.tryLock()) throw new IOException(path + " is locked by another process");
                file.truncate(0); // a leftover file may contain anything
                if (withoutZeros && disk.usableBytes(directory) >= MIN_FREE_BYTES_FOR_SPARSE)
                    file.write(new ByteBuffer[] {ByteBuffer.allocate(1)}, segmentBytes - 1);
                else file.preallocate(segmentBytes);
                file.sync();
            } catch (IOException e) {
                file.close();
                throw e;
            }
            failpoints.hit("wal-after-prepare-segment");
            return new Spare(path, file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot make " + path + " ready: " + e.getMessage(), e);
        }
    }
}
