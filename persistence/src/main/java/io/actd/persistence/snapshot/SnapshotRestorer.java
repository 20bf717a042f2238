package io.actd.persistence.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.state.ConsistentIndexReader;
import io.actd.raft.SnapshotMetadata;
import java.nio.ByteBuffer;

/**
 * Makes a store from a copy that arrives slice by slice. The row with the applied index is written last and alone, and synced
 * with all rows before it: a store without that row is incomplete and never used. Syncing each batch would write everything
 * twice, and slow down the logs of other members on the same disk. Blocking I/O, one thread at a time.
 */
public final class SnapshotRestorer implements AutoCloseable {
    /** Small, because other threads that need this processor wait for the end of a batch. */
    private static final int BATCH_BYTES = 64 << 10;

    private final Backend backend;
    private final Failpoints failpoints;
    private final SnapshotHeader expected;
    private final SnapshotDecoder decoder = new SnapshotDecoder(new BatchingSink());
    private WriteBatch batch = new WriteBatch();
    private final WriteBatch completion = new WriteBatch();
    private int batchBytes;
    private boolean complete;
    private boolean backendTaken;

    /** @param backend empty */
    SnapshotRestorer(Backend backend, Failpoints failpoints, long clusterId, SnapshotMetadata metadata) {
        this.backend = backend;
        this.failpoints = failpoints;
        this.expected = new SnapshotHeader(clusterId, metadata);
    }

    private final class BatchingSink implements SnapshotDecoder.Sink {
        @Override
        public void onHeader(SnapshotHeader header) {
            if (!header.equals(expected))
                throw new CorruptSnapshotException("copy of " + header + " instead of " + expected);
        }

        @Override
        public void onRecord(Bucket bucket, byte[] key, byte[] value) {
            if (ConsistentIndexReader.isIndex(bucket, key)) {
                completion.put(bucket, key, value);
                return;
            }
            batch.put(bucket, key, value);
            batchBytes += key.length + value.length;
            if (batchBytes >= BATCH_BYTES) writeBatch();
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // for others' sake, nothing here relies on it
    private void writeBatch() {
        if (batch.isEmpty()) return;
        backend.write(batch, false);
        batch = new WriteBatch();
        batchBytes = 0;
        failpoints.hit(SnapshotFailpoints.AFTER_BATCH);
        Thread.yield();
    }

    /**
     * Takes the next slice. After the last one the store is complete and durable.
     *
     * @throws CorruptSnapshotException if it is not the next one as it was sent; the builder is of no more use then
     */
    public void add(ByteBuffer chunk, boolean last) {
        if (complete) throw new CorruptSnapshotException("slice behind the last");
        decoder.add(chunk);
        if (decoder.isFinished() != last)
            throw new CorruptSnapshotException(last ? "the copy ends early" : "the copy does not end");
        if (last) complete();
    }

    private void complete() {
        writeBatch();
        if (completion.isEmpty()) throw new CorruptSnapshotException("the copy does not say how far it is applied");
        failpoints.hit(SnapshotFailpoints.BEFORE_COMPLETE);
        backend.write(completion, true);
        complete = true;
        failpoints.hit(SnapshotFailpoints.AFTER_COMPLETE);
    }

    /** The engine of the complete store, open; from now on the caller's to close. */
    public Backend takeBackend() {
        if (!complete) throw new IllegalStateException("the copy has not ended");
        backendTaken = true;
        return backend;
    }

    /** Closes the engine unless it was handed over. */
    @Override
    public void close() {
        if (!backendTaken) backend.close();
    }
}
