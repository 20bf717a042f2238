package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.persistence.mvcc.CheckpointFile.Segment;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebuilds the key index from its {@link IndexCheckpoint}, if there is one, and from the later records in revision order (spec FM-66). */
final class StoreLoader {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLoader.class);

    /** The least heap for the pointer to a record, which is loaded later. */
    private static final int POINTER_BYTES = 8;

    private final MemoryBudgets memory;
    private final long leaseBytes;
    private final IndexBuilder index;
    // The lease of each live key that has one.
    private final PackedKeyMap leases = new PackedKeyMap();
    final List<WriteListener> listeners;

    /** The segments of the checkpoint that was used, or an empty list. */
    List<Segment> segments = List.of();
    /** The main revision of the newest record. */
    long lastMain;
    /** See {@link MvccStore#placeholderRevision}. */
    long placeholderRevision = -1;

    RecordCount all = RecordCount.NONE;
    /** The records at or below the compacted revision. */
    RecordCount compacted = RecordCount.NONE;

    private long compactedRevision = -1;
    private RecordCount restored = RecordCount.NONE;
    private long restoredHeapBytes;

    /**
     * Creates a loader.
     *
     * @param leaseBytes the heap that the leases take without their keys
     */
    StoreLoader(MemoryBudgets memory, long leaseBytes, List<WriteListener> listeners) {
        this.memory = memory;
        this.leaseBytes = leaseBytes;
        this.listeners = listeners;
        this.index = new IndexBuilder(memory.of(MemoryBudgets.Budget.STATE).limitBytes() / 4);
    }

    /** Loads a whole store, and reports the progress. Blocking I/O. */
    void load(BufferedBackend backend, Environment environment) {
        compactedRevision = decodeRevision(backend.get(Bucket.META, CompactionQueue.SCHEDULED));
        var placeholder = backend.get(Bucket.META, RevisionRecords.PLACEHOLDER);
        if (placeholder != null && backend.get(Bucket.KEY, placeholder) != null)
            placeholderRevision = RevisionKeys.main(placeholder);
        restoreCheckpoint(backend, environment);
        for (var listener : listeners) listener.onCompacted(compactedRevision);
        long bytes = Math.max(0, backend.sizeBytes() - all.bytes());
        var progress = environment.startProgress("reading the store", Unit.BYTES, bytes);
        Consumer<KeyChange> received = change -> {
            add(change, storedBytes(change.key(), change.recordBytes()));
            advance(progress, storedBytes(change.key(), change.recordBytes()));
        };
        if (segments.isEmpty() && ReceivedChanges.drain(environment.disk(), backend, received)) return;
        var from = segments.isEmpty() ? new byte[0] : RevisionKeys.start(lastMain + 1);
        try (var records = backend.scan(Bucket.KEY, from, null)) {
            while (records.next()) {
                var record = readForIndex(records);
                add(records.key(), record);
                advance(progress, (long) RevisionKeys.PUT_LENGTH + record.length);
            }
        }
    }

    /** The index needs only the fields around the value. If those are known, the member can start, and repairs the record afterwards. */
    private static byte[] readForIndex(Backend.Cursor records) {
        try {
            return records.value();
        } catch (DamagedRecordException e) {
            var record = e.withBitFlippedBack();
            if (record == null || !RevisionRecords.isValid(records.key(), record)) throw e;
            return record;
        }
    }

    /** Reports progress, and fails before the heap is exhausted. */
    private void advance(ProgressReporter progress, long amount) {
        progress.add(amount);
        long bytes = heapBytes();
        memory.requireRoomToLoad(
                leaseBytes + bytes, leaseBytes + restoredHeapBytes + progress.extrapolate(bytes - restoredHeapBytes));
    }

    /** The lease table keeps each attached key twice. */
    private long heapBytes() {
        return index.heapBytes() + POINTER_BYTES * all.records() + 2 * leases.heapBytes();
    }

    private void restoreCheckpoint(BufferedBackend backend, Environment environment) {
        var target = backend.stored().checkpointTarget();
        if (target == null) return;
        var path = target.directory().resolve(IndexCheckpoint.NAME);
        var disk = environment.disk();
        if (!disk.exists(path)) return;
        try (var file = new CheckpointFile(disk.openReadOnly(path))) {
            var intact = file.verify();
            if (intact.isEmpty()) throw new IOException("it is damaged");
            if (!IndexCheckpoint.matches(intact.getLast().trailer(), backend, target, compactedRevision))
                throw new IOException("it does not match the store");
            for (var segment : intact) index.addRun(file.chunks(segment));
            segments = intact;
            restore(backend, environment);
        } catch (IOException e) {
            LOG.warn("cannot use the checkpoint {}: {}; rebuilding the key index from the store", path, e.getMessage());
        }
    }

    private void restore(BufferedBackend backend, Environment environment) {
        long finished = decodeRevision(backend.get(Bucket.META, CompactionQueue.FINISHED));
        long changes = segments.stream()
                .mapToLong(segment -> segment.trailer().changes())
                .sum();
        var progress = environment.startProgress("loading the key index", Unit.REVISIONS, changes);
        index.build((key, saved) -> {
            advance(progress, saved.size());
            var history = saved.compacted(finished);
            if (history == null) return null;
            for (int at = 0; at < history.size(); at++)
                count(history.main(at), storedBytes(key, history.recordBytes(at)));
            if (history.lease != 0) leases.put(key, history.lease);
            return history;
        });
        // The placeholder and the tombstones at the compacted revision are stored, but not indexed.
        if (placeholderRevision >= 0) count(placeholderRevision, RevisionKeys.PUT_LENGTH);
        try (var records =
                backend.scan(Bucket.KEY, RevisionKeys.start(Math.max(0, finished)), RevisionKeys.start(finished + 1))) {
            while (records.next()) {
                if (RevisionKeys.isTombstone(records.key()))
                    count(finished, records.key().length + (records.digest() >>> Integer.SIZE));
            }
        }
        var trailer = segments.getLast().trailer();
        if (trailer.listenerStates().size() == listeners.size()) {
            for (int i = 0; i < listeners.size(); i++)
                listeners.get(i).restore(trailer.listenerStates().get(i));
        }
        lastMain = trailer.revision();
        restored = all;
        restoredHeapBytes = heapBytes();
        LOG.atInfo().addKeyValue("revision", lastMain).log("loaded the key index from its checkpoint");
    }

    /** @param recordBytes 0 for a tombstone, and for the placeholder without a key */
    private static long storedBytes(byte[] key, int recordBytes) {
        return recordBytes == 0 && key.length > 0
                ? (long) RevisionKeys.TOMBSTONE_LENGTH + KeyValueDecoder.tombstoneBytes(key)
                : (long) RevisionKeys.PUT_LENGTH + recordBytes;
    }

    private void count(long main, long bytes) {
        all = all.plusRecord(bytes);
        if (main <= compactedRevision) compacted = compacted.plusRecord(bytes);
    }

    /** Adds the next record. */
    void add(byte[] recordKey, byte[] record) {
        add(KeyValueDecoder.change(recordKey, record), (long) recordKey.length + record.length);
    }

    private void add(KeyChange change, long storedBytes) {
        if (change.main() != lastMain) listeners.forEach(WriteListener::onCommit);
        lastMain = change.main();
        count(lastMain, storedBytes);
        // --bump-revision leaves a placeholder record, which has a revision but no key.
        if (change.key().length == 0) return;
        index.add(change);
        long formerLease = change.lease() != 0 || leases.size() > 0 ? leases.put(change.key(), change.lease()) : 0;
        var key = UnsafeByteOperations.unsafeWrap(change.key());
        for (var listener : listeners) {
            // A tombstone does not say why the key was deleted. If the key had a lease, that lease has probably ended.
            if (change.recordBytes() == 0) listener.onDelete(key, lastMain, formerLease != 0);
            else listener.onPut(key, change.liveBytes() - key.size());
        }
    }

    void drainLeases(MvccStore.LeaseAttachmentListener listener) {
        leases.drain((key, lease) -> listener.onAttached(ByteString.copyFrom(key), lease));
    }

    /** Builds the index. Call it once, after the last record. */
    KeyIndex index() {
        listeners.forEach(WriteListener::onCommit);
        return index.build();
    }

    /** Returns the records that were read from the store. */
    RecordCount replayed() {
        return all.minus(restored);
    }

    /** Decodes a compaction revision of bucket {@code meta}; returns -1 for null (spec FM-68). */
    static long decodeRevision(byte @Nullable [] record) {
        return record == null ? -1 : RevisionKeys.main(record);
    }
}
