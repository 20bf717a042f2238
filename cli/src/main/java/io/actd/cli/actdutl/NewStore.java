package io.actd.cli.actdutl;

import io.actd.persistence.backend.Engine;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.raft.SnapshotMark;
import io.actd.persistence.state.StoredMark;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A new store of actd that is filled row by row. The rows with the applied index are written last, and synced together with all
 * rows before them.
 */
final class NewStore implements AutoCloseable {
    private static final int BATCH_BYTES = 1 << 20;

    private final Backend engine;
    private final WriteBatch completion = new WriteBatch();
    private WriteBatch batch = new WriteBatch();
    private long batchBytes;

    /** @param snapDir an existing directory */
    NewStore(Path snapDir) throws IOException {
        var directory = snapDir.resolve("db");
        NewDataDir.ENVIRONMENT.disk().createDirectories(directory);
        this.engine = Engine.FILLED_ALONE.open(directory, NewDataDir.ENVIRONMENT);
    }

    void put(Bucket bucket, byte[] key, byte[] value) {
        if (StoredMark.isIndex(bucket, key)) {
            completion.put(bucket, key, value);
            return;
        }
        batch.put(bucket, key, value);
        batchBytes += key.length + value.length;
        if (batchBytes >= BATCH_BYTES) written();
    }

    /** The store with all rows that were put so far, for reading and changing. */
    Backend written() {
        if (!batch.isEmpty()) engine.write(batch, false);
        batch = new WriteBatch();
        batchBytes = 0;
        return engine;
    }

    /** Makes the store durable, and returns the last entry that it has applied. */
    SnapshotMark finish() {
        var store = written();
        store.write(completion, true);
        try (var view = store.view()) {
            return StoredMark.of(view);
        }
    }

    @Override
    public void close() {
        engine.close();
    }
}
