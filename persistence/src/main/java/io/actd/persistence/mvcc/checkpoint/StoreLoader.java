package io.actd.persistence.mvcc.checkpoint;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.persistence.mvcc.checkpoint.CheckpointFile.Segment;
import io.actd.persistence.mvcc.index.IndexBuilder;
import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.index.PackedKeyMap;
import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.persistence.mvcc.space.RecordCount;
import java.io.IOException;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the key index from its {@link IndexCheckpoint}, if there is one, and from the later records in revision
 * order (spec FM-66). It then deletes the {@link StrayRecords}.
 */
public final class StoreLoader {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLoader.class);

    /** The least heap for the pointer to a record, which is loaded later. */
    private static final int POINTER_BYTES = 8;

    private final BufferedBackend backend;
    private final Environment environment;
    private final long leaseBytes;
    private final IndexBuilder index;
    // The lease of each live key that has one.
    private final PackedKeyMap leases = new PackedKeyMap();
    private final List<WriteListener> listeners;

    /** The segments of the checkpoint that was used, or an empty list. */
    private List<Segment> segments = List.of();
    /** The main revision of the newest record. */
    private long lastMain;

    private long placeholderRevision = -1;

    private RecordCount all = RecordCount.NONE;
    /** The records at or below the compacted revision. */
    private RecordCount compacted = RecordCount.NONE;

    private long compactedRevision = -1;
    private long finishedRevision = -1;
    private RecordCount restored = RecordCount.NONE;
    private long restoredHeapBytes;

    /**
     * Creates a loader.
     *
     * @param leaseBytes the heap that the leases take without their keys
     */
    public StoreLoader(
            BufferedBackend backend, Environment environment, long leaseBytes, List<WriteListener> listeners) {
        this.backend = backend;
        this.environment = environment;
        this.leaseBytes = leaseBytes;
        this.listeners = listeners;
        this.index = new IndexBuilder(
                environment.memory().of(MemoryBudgets.Budget.STATE).limitBytes() / 4);
    }

    /**
     * Loads a whole store, and reports the progress. Call it once. Blocking I/O.
     *
     * @param leased receives each live key that has a lease, with the ID of that lease
     * @throws IllegalArgumentException if the compacted revision is one that no store can have
     */
    public LoadedStore load(ObjLongConsumer<ByteString> leased) {
        compactedRevision = RevisionRecords.decodeRevision(backend.get(Bucket.META, RevisionRecords.SCHEDULED));
        finishedRevision = RevisionRecords.decodeRevision(backend.get(Bucket.META, RevisionRecords.FINISHED));
        // In the index, that revision stands for "never", so a compaction at it would not end.
        if (Math.max(compactedRevision, finishedRevision) == Long.MAX_VALUE) {
            throw new IllegalArgumentException("the compacted revision is " + Long.MAX_VALUE);
        }
        var placeholder = backend.get(Bucket.META, RevisionRecords.PLACEHOLDER);
        if (placeholder != null && backend.get(Bucket.KEY, placeholder) != null) {
            placeholderRevision = RevisionKeys.main(placeholder);
        }
        restoreCheckpoint();
        for (var listener : listeners) listener.onCompacted(compactedRevision);
        replay();
        listeners.forEach(WriteListener::onCommit);
        var built = index.build();
        deleteStrayRecords(built);
        leases.drain((key, lease) -> leased.accept(ByteString.copyFrom(key), lease));
        return new LoadedStore(
                backend,
                environment,
                built,
                lastMain,
                compactedRevision,
                finishedRevision,
                placeholderRevision,
                all,
                compacted,
                restored,
                segments);
    }

    private void deleteStrayRecords(KeyIndex built) {
        var deleted = StrayRecords.delete(backend, environment, built);
        if (!segments.isEmpty()) return; // the checkpoint has not counted them
        all = all.minus(deleted);
        compacted = compacted.minus(deleted);
    }

    /** Adds the records that the checkpoint does not cover. */
    private void replay() {
        long bytes = Math.max(0, backend.sizeBytes() - all.bytes());
        var progress = environment.startProgress("reading the store", Unit.BYTES, bytes);

        var from = segments.isEmpty() ? new byte[0] : RevisionKeys.start(lastMain + 1);
        try (var records = backend.scan(Bucket.KEY, from, null)) {
            while (records.next()) {
                var record = readForIndex(records);
                add(KeyValueDecoder.change(records.key(), record), (long) records.key().length + record.length);
                advance(progress, (long) RevisionKeys.PUT_LENGTH + record.length);
            }
        }
    }

    /**
     * The index needs only the fields around the value. If those are known, the member can start, and repairs the
     * record afterwards.
     */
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
        long expectedBytes = restoredHeapBytes + progress.extrapolate(bytes - restoredHeapBytes);
        environment.memory().requireRoomToLoad(leaseBytes + bytes, leaseBytes + expectedBytes);
    }

    /** The lease table keeps each attached key twice. */
    private long heapBytes() {
        return index.heapBytes() + POINTER_BYTES * all.records() + 2 * leases.heapBytes();
    }

    private void restoreCheckpoint() {
        var target = backend.stored().checkpointTarget();
        if (target == null) return;
        var path = target.directory().resolve(IndexCheckpoint.NAME);
        var disk = environment.disk();
        if (!disk.exists(path)) return;
        try (var file = new CheckpointFile(disk.openReadOnly(path))) {
            var intact = file.verify();
            if (intact.isEmpty()) throw new IOException("it is damaged");
            if (!IndexCheckpoint.matches(intact.getLast().trailer(), backend, target, compactedRevision)) {
                throw new IOException("it does not match the store");
            }
            for (var segment : intact) index.addRun(file.chunks(segment));
            segments = intact;
            restore();
        } catch (IOException e) {
            LOG.warn("cannot use the checkpoint {}: {}; rebuilding the key index from the store", path, e.getMessage());
        }
    }

    private void restore() {

        long changes = segments.stream()
                .mapToLong(segment -> segment.trailer().changes())
                .sum();
        var progress = environment.startProgress("loading the key index", Unit.REVISIONS, changes);
        index.build((key, saved) -> {
            advance(progress, saved.size());
            var history = saved.compacted(finishedRevision);
            if (history == null) return null;
            for (int at = 0; at < history.size(); at++) {
                count(history.main(at), storedBytes(key, history.recordBytes(at)));
            }
            if (history.lease != 0) leases.put(key, history.lease);
            return history;
        });
        // The placeholders and the tombstones at the compacted revision are stored, but not indexed.
        countPlaceholders(segments.getLast().trailer().revision());
        try (var records = backend.scan(
                Bucket.KEY,
                RevisionKeys.start(Math.max(0, finishedRevision)),
                RevisionKeys.start(finishedRevision + 1))) {
            while (records.next()) {
                if (RevisionKeys.isTombstone(records.key())) {
                    count(finishedRevision, records.key().length + (records.digest() >>> Integer.SIZE));
                }
            }
        }
        var trailer = segments.getLast().trailer();
        if (trailer.listenerStates().size() == listeners.size()) {
            for (int i = 0; i < listeners.size(); i++) {
                listeners.get(i).restore(trailer.listenerStates().get(i));
            }
        }
        lastMain = trailer.revision();
        restored = all;
        restoredHeapBytes = heapBytes();
        LOG.atInfo().addKeyValue("revision", lastMain).log("loaded the key index from its checkpoint");
    }

    private void countPlaceholders(long checkpointRevision) {
        var jumps = RevisionJumps.decode(backend.get(Bucket.META, RevisionJumps.RECORD));
        LongStream.concat(jumps.all().stream().mapToLong(RevisionJumps.Jump::to), LongStream.of(placeholderRevision))
                .distinct()
                .filter(main -> main >= 0 && main <= checkpointRevision)
                .filter(main -> backend.get(Bucket.KEY, RevisionKeys.start(main)) != null)
                .forEach(main -> count(main, RevisionKeys.PUT_LENGTH));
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
}
