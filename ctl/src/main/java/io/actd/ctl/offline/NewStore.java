package io.actd.ctl.offline;

import io.actd.backend.Engine;
import io.actd.backend.SortedFill;
import io.actd.backend.SplitBackend;
import io.actd.environment.engine.Backend;
import io.actd.environment.engine.Bucket;
import io.actd.environment.engine.WriteBatch;
import io.actd.raft.SnapshotMark;
import io.actd.state.StoredMark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * A new store of actd that is filled row by row. This is fast as long as the rows come in order. The rows with the applied index
 * are written last, and synced together with all rows before them.
 */
final class NewStore implements AutoCloseable {
    private static final int BATCH_BYTES = 1 << 20;

    private final Path directory;
    private final ExecutorService writer = Executors.newFixedThreadPool(SortedFill.WRITERS);
    private final @Nullable SortedFill sorted;
    private WriteBatch.@Nullable Row lastSorted;
    private @Nullable Backend engine;
    private final WriteBatch completion = new WriteBatch();
    private WriteBatch batch = new WriteBatch();
    private long batchBytes;

    /** @param snapDir an existing directory */
    NewStore(Path snapDir) throws IOException {
        this.directory = snapDir.resolve("db");
        var disk = NewDataDir.ENVIRONMENT.disk();
        var revisions = directory.resolve(SplitBackend.REVISIONS);
        disk.createDirectories(revisions);
        this.sorted = SortedFill.begin(revisions, disk, writer);
    }

    void put(Bucket bucket, byte[] key, byte[] value) {
        if (StoredMark.isIndex(bucket, key)) {
            completion.put(bucket, key, value);
            return;
        }
        if (bucket == Bucket.KEY && engine == null && sorted != null && sorted.add(bucket, key, value)) {
            lastSorted = new WriteBatch.Row(bucket, key, value);
            return;
        }
        batch.put(bucket, key, value);
        batchBytes += key.length + value.length;
        if (batchBytes >= BATCH_BYTES) written();
    }

    /** The store with all rows that were put so far, for reading and changing. */
    Backend written() {
        var opened = engine;
        if (opened == null) {
            if (sorted != null) sorted.finish();
            // The engine counts revisions up to the newest one that it has written itself.
            if (lastSorted != null) batch.rows().addFirst(lastSorted);
            opened = Engine.FILLED_ALONE.open(directory, NewDataDir.ENVIRONMENT);
            engine = opened;
        }
        if (!batch.isEmpty()) opened.write(batch, false);
        batch = new WriteBatch();
        batchBytes = 0;
        return opened;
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
        writer.close();
        if (engine != null) engine.close();
    }
}
