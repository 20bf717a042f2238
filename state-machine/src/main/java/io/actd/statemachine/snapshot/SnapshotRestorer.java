package io.actd.statemachine.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Failpoints;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import java.nio.ByteBuffer;

/**
 * Builds a store from a snapshot that arrives in chunks. The consistent index is written last, in a separate write that
 * also syncs all earlier ones. A store without it is incomplete and is never used. Syncing each batch would write
 * everything twice and slow down the WALs of other members on the same disk. Blocking I/O; not thread-safe.
 */
public final class SnapshotRestorer implements AutoCloseable {
    /** Kept small, because other threads that need this CPU wait until a batch is written. */
    private static final int BATCH_BYTES = 64 << 10;

    private final Backend backend;
    private final Failpoints failpoints;
    private final SnapshotDecoder decoder;
    private WriteBatch batch = new WriteBatch();
    private final WriteBatch completion = new WriteBatch();
    private int batchBytes;
    private boolean complete;
    private boolean backendTaken;

    /** Takes ownership of an empty backend. */
    SnapshotRestorer(Backend backend, Failpoints failpoints, long clusterId, SnapshotMetadata metadata) {
        this.backend = backend;
        this.failpoints = failpoints;
        this.decoder = new SnapshotDecoder(new SnapshotHeader(clusterId, metadata), this::put);
    }

    private void put(Bucket bucket, byte[] key, byte[] value) {
        if (ConsistentIndex.isIndex(bucket, key)) {
            completion.put(bucket, key, value);
            return;
        }
        batch.put(bucket, key, value);
        batchBytes += key.length + value.length;
        if (batchBytes >= BATCH_BYTES) writeBatch();
    }

    @SuppressWarnings("ThreadPriorityCheck") // only a courtesy to other threads; correctness does not depend on it
    private void writeBatch() {
        if (batch.isEmpty()) return;
        backend.write(batch, false);
        batch = new WriteBatch();
        batchBytes = 0;
        failpoints.hit("copy-after-batch");
        Thread.yield();
    }

    /**
     * Adds the next chunk. After the last one, the store is complete and durable.
     *
     * @throws CorruptSnapshotException if the chunk is out of order or corrupt, which makes this restorer unusable
     */
    public void add(ByteBuffer chunk, boolean last) {
        if (complete) throw new CorruptSnapshotException("chunk after the last one");
        decoder.add(chunk);
        if (decoder.isFinished() != last)
            throw new CorruptSnapshotException(
                    last ? "the snapshot is truncated" : "the trailer is not in the last chunk");
        if (last) complete();
    }

    private void complete() {
        writeBatch();
        if (completion.isEmpty()) throw new CorruptSnapshotException("the snapshot has no consistent index");
        failpoints.hit("copy-before-complete");
        backend.write(completion, true);
        complete = true;
        failpoints.hit("copy-after-complete");
    }

    /** Returns the open backend of the complete store. The caller must close it. */
    public Backend takeBackend() {
        if (!complete) throw new IllegalStateException("the snapshot is incomplete");
        backendTaken = true;
        return backend;
    }

    /** Closes the backend, unless {@link #takeBackend} was called. */
    @Override
    public void close() {
        if (!backendTaken) backend.close();
    }
}
