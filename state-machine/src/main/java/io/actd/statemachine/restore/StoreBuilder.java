package io.actd.statemachine.restore;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.protocol.api.AlarmType;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.alarm.AlarmTable;
import io.actd.statemachine.snapshot.PlaceholderFile;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Fills a new actd store record by record. The applied index is written last, and synced together with all earlier
 * records.
 */
public final class StoreBuilder implements AutoCloseable {
    private static final int BATCH_BYTES = 1 << 20;

    private final Backend backend;
    private final WriteBatch completion = new WriteBatch();
    private WriteBatch batch = new WriteBatch();
    private long batchBytes;
    private byte @Nullable [] placeholder;

    /**
     * Creates the store in a member's {@code snap} directory. Blocking I/O.
     *
     * @param engine empty for the platform's default
     */
    public StoreBuilder(Environment environment, Path snapDir, Optional<StorageEngine> engine) throws IOException {
        this(environment, snapDir, BackendFactory.forBulkLoad(engine));
    }

    /** Creates the store with a backend of this factory. Blocking I/O. */
    public StoreBuilder(Environment environment, Path snapDir, BackendFactory backends) throws IOException {
        PlaceholderFile.ensure(environment, snapDir);
        var directory = snapDir.resolve(StoreDirectories.INITIAL_NAME);
        environment.disk().createDirectories(directory);
        this.backend = backends.open(directory, environment);
    }

    /** Adds a record in etcd's format. */
    public void put(Bucket bucket, byte[] key, byte[] value) {
        if (ConsistentIndex.isIndex(bucket, key)) {
            completion.mutations().clear();
            completion.put(bucket, key, value);
            return;
        }
        if (bucket == Bucket.KEY && value.length == 0) placeholder = key;
        batch.put(bucket, key, value);
        batchBytes += key.length + value.length;
        if (batchBytes >= BATCH_BYTES) flush();
    }

    /**
     * Retains the last placeholder of {@code --bump-revision} that was added, if any. All members of a cluster must do
     * the same.
     */
    public void retainPlaceholder() {
        // A replayed log may have written a later one.
        var retained = flush().get(Bucket.META, RevisionRecords.PLACEHOLDER);
        if (placeholder == null || (retained != null && Arrays.compareUnsigned(retained, placeholder) > 0)) return;
        RevisionRecords.retainPlaceholder(placeholder, this::put);
    }

    /** Returns a warning for each type of alarm that is active in the store. */
    public List<String> alarmWarnings() {
        var alarms = new AlarmTable(new BufferedBackend(flush(), new Failpoints()));
        return alarms.active(AlarmType.NONE).stream()
                .map(alarm -> "the data has the active alarm " + alarm.getAlarm() + ", which the new cluster inherits."
                        + " It blocks writes; if its cause is gone, run \"actdctl alarm disarm\" after the start")
                .distinct()
                .toList();
    }

    /** Removes the records of a bucket whose keys match. */
    public void removeIf(Bucket bucket, Predicate<byte[]> keys) {
        try (var records = flush().scan(bucket, new byte[0], null)) {
            while (records.next()) {
                if (keys.test(records.key())) batch.delete(bucket, records.key());
            }
        }
        flush();
    }

    /** Writes the pending batch, and returns the backend for direct access. */
    public Backend flush() {
        if (!batch.isEmpty()) backend.write(batch, false);
        batch = new WriteBatch();
        batchBytes = 0;
        return backend;
    }

    /** Makes the store durable, and returns the last entry that it has applied. */
    public SnapshotMetadata finish() {
        var store = flush();
        store.write(completion, true);
        try (var view = store.view()) {
            return ConsistentIndex.read(view);
        }
    }

    @Override
    public void close() {
        backend.close();
    }
}
