package io.actd.cli.actdutl;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendFactory;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.state.ConsistentIndexReader;
import io.actd.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Fills a new actd store record by record. The applied index is written last, and synced together with all earlier
 * records.
 */
final class StoreBuilder implements AutoCloseable {
    private static final int BATCH_BYTES = 1 << 20;

    private final Backend backend;
    private final WriteBatch completion = new WriteBatch();
    private WriteBatch batch = new WriteBatch();
    private long batchBytes;

    /** @param snapDir an existing directory */
    StoreBuilder(Path snapDir) throws IOException {
        var directory = snapDir.resolve("db");
        DataDirBuilder.ENVIRONMENT.disk().createDirectories(directory);
        this.backend = BackendFactory.BULK_LOAD.open(directory, DataDirBuilder.ENVIRONMENT);
    }

    void put(Bucket bucket, byte[] key, byte[] value) {
        if (ConsistentIndexReader.isIndex(bucket, key)) {
            completion.put(bucket, key, value);
            return;
        }
        batch.put(bucket, key, value);
        batchBytes += key.length + value.length;
        if (batchBytes >= BATCH_BYTES) flush();
    }

    /** Writes the pending batch, and returns the backend for direct access. */
    Backend flush() {
        if (!batch.isEmpty()) backend.write(batch, false);
        batch = new WriteBatch();
        batchBytes = 0;
        return backend;
    }

    /** Makes the store durable, and returns the last entry that it has applied. */
    SnapshotMetadata finish() {
        var store = flush();
        store.write(completion, true);
        try (var view = store.view()) {
            return ConsistentIndexReader.of(view);
        }
    }

    @Override
    public void close() {
        backend.close();
    }
}
