package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.StoreDamage;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.KeyValue;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The multi-version key-value store: every revision of every key since the last compaction.
 *
 * <p>One writer thread calls {@link #write} and {@link #compact}. Reads may run on any thread at the same time. They do
 * not lock the index, so they never wait for a write or block one. The store guarantees:
 *
 * <ol>
 * <li>Writes are atomic. A write adds its changes at {@code revision() + 1}, and {@link #revision} advances only when
 *     all of them are readable. A read at or below {@link #revision} never sees a partial write.
 * <li>{@link #revision} and {@link #compactedRevision} never decrease.
 * <li>{@link #compactedRevision} advances before a compaction deletes anything. A read at revision R is therefore
 *     complete if {@code compactedRevision() <= R} still holds <i>after</i> it.
 * <li>A compaction postpones its deletions for an open {@link #read} below it, for up to one minute and only while
 *     that is in use. It closes the transaction before it proceeds.
 * </ol>
 *
 * <p>Reads are thus optimistic, and each result must be validated by guarantee 3 or 4, which {@link ReadTxn} does:
 *
 * <ul>
 * <li>{@link #get}, {@link #count} and {@link #hashKv} retry. {@link #getAt} reports the compaction as null.
 * <li>{@link PagedRange} and {@link HistoryReader} validate each page, and throw {@link ReadCompactedException}. The
 *     caller must abandon the read. {@link IncrementalHash#value} is empty instead.
 * <li>A caller that combines several reads, or must distinguish an absent key from a compacted one, must check
 *     {@link #compactedRevision} after its last read.
 * <li>{@link #readCost} is an unvalidated estimate. {@link #firstCreatedKey} and
 *     {@link #lastCreatedKey} read the latest index, which may include a write in progress, so the caller must confirm
 *     the key with a validated read.
 * </ul>
 */
public final class MvccStore {
    /** The memory for recently written or read key-values, which are kept outside the heap. */
    public static final MemoryBudgets.Part CACHE =
            new MemoryBudgets.Part(MemoryBudgets.Budget.CACHES, "records", 3, 64);

    /**
     * The minimum {@link ReadCost} of a key, which accounts for the time to visit it and the memory of its decoded
     * form.
     */
    public static final int MIN_KEY_COST_BYTES = 512;

    /** The approximate number of bytes that one step of a defragmentation rewrites. */
    private static final long RECLAIM_CHUNK_BYTES = 4 << 20;

    private static final long MIN_RECLAIMABLE_BYTES = 16 << 20;

    /** Sorts after every eight-byte id and every name. */
    private static final byte[] AFTER_ALL_KEYS = {-1, -1, -1, -1, -1, -1, -1, -1, -1};

    /** Called during loading for each live key that has a lease. */
    @FunctionalInterface
    public interface LeaseAttachmentListener {
        void onAttached(ByteString key, long lease);
    }

    final BufferedBackend backend;
    final Environment environment;
    final KeyIndex index;
    final RecordCache cache;
    final KeyValueReader records;
    final CompactionQueue compactions;
    final OpenReads openReads;
    final IndexCheckpoint checkpoint;
    /** The compacted revision when the store was loaded. */
    final long loadedCompaction;
    /** The revision of the {@link RevisionRecords#retainPlaceholder retained placeholder}, or -1. */
    final long placeholderRevision;
    /** The revision of the last compaction that has deleted all its records, or -1. */
    volatile long finishedCompaction;

    private final OperationCounters operations = new OperationCounters();
    // These count the records of bucket `key` and the bytes of their keys and values. The other buckets are small.
    private final AtomicLong addedRecords = new AtomicLong();
    private final AtomicLong addedBytes = new AtomicLong();
    private final AtomicLong removedRecords = new AtomicLong();
    private final AtomicLong removedBytes = new AtomicLong();
    private final Object defragmentLock = new Object();
    /** The removed bytes when the last defragmentation began. */
    private volatile long reclaimedBytes;
    /** The garbage that the last defragmentation has left in blob files. */
    private volatile long toleratedBytes;

    private final boolean loadedFromCheckpoint;

    // Monotonic.
    private volatile long revision;
    // Monotonic; advanced before anything is deleted.
    private volatile long compactedRevision;
    private volatile long keyCount;
    // Writer only.
    private boolean writing;

    /** Replaced as a whole, by the writer. */
    volatile List<WriteListener> listeners;

    private volatile long maxWastedBytes = Long.MAX_VALUE;

    private MvccStore(
            BufferedBackend backend,
            Environment environment,
            StoreLoader loaded,
            LeaseAttachmentListener leaseListener) {
        this.backend = backend;
        this.environment = environment;
        this.index = loaded.index();
        this.listeners = loaded.listeners;
        this.cache = new RecordCache(environment.memory().of(CACHE).limitBytes());
        this.records = new KeyValueReader(backend, cache, environment.clock());
        this.compactions = new CompactionQueue(backend);
        this.openReads = new OpenReads(environment.clock());
        addedRecords.set(loaded.all.records());
        addedBytes.set(loaded.all.bytes());
        // Only a defragmentation frees what earlier compactions and crashes have left in blob files.
        this.reclaimedBytes = -Math.max(0, backend.sizeBytes() - loaded.all.bytes());
        this.keyCount = index.liveKeys();
        loaded.drainLeases(leaseListener);
        long scheduled = StoreLoader.decodeRevision(backend.get(Bucket.META, CompactionQueue.SCHEDULED));
        long finished = StoreLoader.decodeRevision(backend.get(Bucket.META, CompactionQueue.FINISHED));
        // FM-66; R-9: never below the last accepted compaction.
        this.revision = Math.max(Math.max(1, loaded.lastMain), Math.max(scheduled, finished));
        this.compactedRevision = Math.max(scheduled, finished);
        this.loadedCompaction = scheduled;
        this.placeholderRevision = loaded.placeholderRevision;
        this.finishedCompaction = finished;
        this.loadedFromCheckpoint = !loaded.segments.isEmpty();
        this.checkpoint = new IndexCheckpoint(this, loaded);
        if (scheduled > finished)
            compactions.add(new PhysicalCompaction(this, scheduled, finished, false, loaded.compacted));
    }

    /**
     * Loads the key index from its checkpoint and from the backend (spec FM-66). The caller must resume an interrupted compaction.
     *
     * @param listeners get the compacted revision and each change that the load reads, and all writes afterwards
     */
    public static MvccStore load(
            BufferedBackend backend,
            Environment environment,
            LeaseAttachmentListener leaseListener,
            WriteListener... listeners) {
        return load(backend, environment, 0, leaseListener, listeners);
    }

    /** Loads a store whose leases already take {@code leaseBytes} of the heap. See {@link MemoryBudgets#requireRoomToLoad}. */
    public static MvccStore load(
            BufferedBackend backend,
            Environment environment,
            long leaseBytes,
            LeaseAttachmentListener leaseListener,
            WriteListener... listeners) {
        var loader = new StoreLoader(environment.memory(), leaseBytes, List.of(listeners));
        loader.load(backend, environment);
        return new MvccStore(backend, environment, loader, leaseListener);
    }

    /** Returns the main revision of the last committed write, which is 1 in a new store (spec R-1). */
    public long revision() {
        return revision;
    }

    /** Returns the revision of the last accepted compaction, or -1 if there was none (spec FM-66). */
    public long compactedRevision() {
        return compactedRevision;
    }

    /** Returns the number of live keys. */
    public long keyCount() {
        return keyCount;
    }

    /** Returns the number of revisions and tombstones that no compaction has deleted. */
    public long recordCount() {
        return addedRecords.get() - removedRecords.get();
    }

    /** Estimates the heap used by the key index and the pointers in bytes. That includes the index's capacity to delete every key. */
    public long indexBytes() {
        return index.heapBytes() + backend.stored().heapBytes();
    }

    /**
     * Frees the key index of a store that is about to be replaced. Whatever needs the index then throws
     * {@link io.actd.persistence.backend.BackendClosedException}. No write may be in progress.
     */
    public void releaseIndex() {
        index.release();
    }

    public boolean isIndexReleased() {
        return index.isReleased();
    }

    /** Returns the memory outside the heap that cached key-values use, in bytes. */
    public long cacheBytes() {
        return cache.allocatedBytes();
    }

    /** Returns the counters of reads and writes since the store was loaded. */
    public OperationCounters operations() {
        return operations;
    }

    /** Returns the size on disk plus the size of the write buffer, in bytes. */
    public long sizeBytes() {
        return backend.sizeBytes();
    }

    /** Returns the total size of the records that were loaded or written since, in bytes. Monotonic. */
    public long writtenBytes() {
        return addedBytes.get();
    }

    /**
     * Returns the size of the records that no compaction has deleted: the lower bound of {@link #sizeBytes} after a
     * defragmentation.
     */
    public long sizeInUseBytes() {
        long gone = removedBytes.get();
        return addedBytes.get() - gone;
    }

    /**
     * A view of the last flush with upper bounds for bucket {@code key}, for readers that need its size in advance.
     *
     * @param maxBytes the bound for the total size of keys and values
     */
    public record FlushedView(Backend.View view, long maxRecords, long maxBytes) {}

    /** Returns the last flush with its size bounds. The view must be closed. */
    public FlushedView flushedView() {
        // The order matters: records counted as removed before opening the view cannot be in it, and records in the
        // view are counted as added afterwards.
        long removed = removedRecords.get();
        long goneBytes = removedBytes.get();
        var view = backend.flushedView();
        return new FlushedView(view, addedRecords.get() - removed, addedBytes.get() - goneBytes);
    }

    /** Returns the current key-value of a key, or null if it is absent. Blocking I/O. */
    public @Nullable KeyValue get(ByteString key) {
        return readCurrent(txn -> Optional.ofNullable(txn.get(key))).orElse(null);
    }

    /** Returns the current number of keys in a range. Reads only the index. */
    public long count(KeyRange range) {
        return readCurrent(txn -> txn.validated(index.slice(range).count(txn.oldestRevision)));
    }

    private <T> T readCurrent(Function<ReadTxn, T> read) {
        operations.recordRead(1);
        while (true) {
            try {
                return read.apply(optimisticRead(revision));
            } catch (ReadCompactedException e) {
                // try again at a newer revision
            }
        }
    }

    /**
     * Opens a transaction for long-running reads at this revision or later ones. While it is open and in use,
     * compactions retain these revisions for up to a minute. It must be closed.
     *
     * @throws ReadCompactedException if the revision is compacted
     */
    public ReadTxn read(long oldestRevision) {
        var txn = optimisticRead(oldestRevision);
        txn.pin();
        return txn.validated(txn);
    }

    /** Returns a transaction for short reads, which takes no lock and need not be closed. No compaction waits for it. */
    public ReadTxn optimisticRead(long oldestRevision) {
        return new ReadTxn(this, oldestRevision, false);
    }

    /** Like {@link #optimisticRead}, but a read of key-values throws {@link CacheMissException} instead of blocking. */
    public ReadTxn cachedRead(long oldestRevision) {
        return new ReadTxn(this, oldestRevision, true);
    }

    /**
     * The cost of reading the first key-values of a range.
     *
     * @param keyValues the number of key-values found
     * @param bytes their size, where each visited key counts at least {@link #MIN_KEY_COST_BYTES}
     * @param maxRecordBytes the size of the largest
     */
    public record ReadCost(long keyValues, long bytes, long maxRecordBytes) {}

    /**
     * Estimates a read from the index alone, and stops after the key at which the cost exceeds {@code maxBytes}.
     *
     * @param limit the number of key-values to read, 0 or less for all
     */
    public ReadCost readCost(KeyRange range, ReadRevision at, long limit, long maxBytes) {
        return readCost(range, at, limit, maxBytes, false);
    }

    /** @param keysOnly whether the read is a {@link PagedRange#nextKeys}, whose cost does not depend on the values */
    public ReadCost readCost(KeyRange range, ReadRevision at, long limit, long maxBytes, boolean keysOnly) {
        long found = 0;
        long bytes = 0;
        long largest = 0;
        for (var keys = index.slice(range).ascending();
                (limit <= 0 || found < limit) && bytes <= maxBytes && keys.next(); ) {
            var history = keys.history();
            int live = at.liveIn(history);
            if (live >= 0) found++;
            long recordBytes = live < 0 ? 0 : history.recordBytes(live);
            if (keysOnly && live >= 0 && IndexedKey.isInIndex(history, live))
                recordBytes = Math.min(recordBytes, (long) keys.key().length + IndexedKey.MAX_OVERHEAD_BYTES);
            bytes += Math.max(MIN_KEY_COST_BYTES, recordBytes);
            largest = Math.max(largest, recordBytes);
        }
        return new ReadCost(found, bytes, largest);
    }

    /** Counts the keys that a pass over a range visits, including deleted ones, up to {@code limit}. */
    public int indexedKeys(KeyRange range, int limit) {
        int count = 0;
        for (var keys = index.slice(range).ascending(); count < limit && keys.next(); ) count++;
        return count;
    }

    /**
     * Returns the live key in the range with the smallest create revision, or null if there is none. Reads only the
     * index.
     */
    public @Nullable ByteString firstCreatedKey(KeyRange range) {
        var first = index.slice(range).firstCreatedKey();
        return first == null ? null : ByteString.copyFrom(first);
    }

    /** Like {@link #firstCreatedKey}, for the greatest create revision below {@code before}. */
    public @Nullable ByteString lastCreatedKey(KeyRange range, long before) {
        var last = index.slice(range).lastCreatedKey(before);
        return last == null ? null : ByteString.copyFrom(last);
    }

    /**
     * Returns a key-value as of a revision, as for the prev_kv of an event (spec W-12). Returns null if the key is
     * absent, or the revision is compacted or in the future.
     */
    public @Nullable KeyValue getAt(ByteString key, long atRevision) {
        if (atRevision <= 0 || checkRevision(atRevision, revision) != null) return null;
        try {
            return optimisticRead(atRevision).get(key);
        } catch (ReadCompactedException e) {
            return null;
        }
    }

    /** Returns the mod revision of a key as of a revision, or 0 if the key is absent. Reads only the index, and is not validated. */
    public long modRevisionAt(ByteString key, long atRevision) {
        var history = index.get(key.toByteArray());
        int at = history == null ? -1 : history.find(atRevision);
        return history == null || at < 0 || history.isTombstone(at) ? 0 : history.main(at);
    }

    /** Returns the length of a key plus that of its value in the latest index, or 0 if the key is absent. */
    public int liveBytes(ByteString key) {
        var history = historyOf(key);
        return history == null ? 0 : history.liveBytes();
    }

    /** Returns the changes of a key in the latest index, which includes a write in progress; null if it has none. */
    public @Nullable KeyHistory historyOf(ByteString key) {
        return index.get(key.toByteArray());
    }

    /** Returns a view of the keys of a range in the latest index, with their changes. What is read from it is not validated. */
    public KeySlice keys(KeyRange range) {
        return index.slice(range);
    }

    /** Adds a listener for the following writes, unless the store has it already. Writer thread only, and not during a write. */
    public void addListener(WriteListener listener) {
        listeners = Stream.concat(listeners.stream(), Stream.of(listener))
                .distinct()
                .toList();
    }

    /** Removes a listener, if the store has it. Writer thread only, and not during a write. */
    public void removeListener(WriteListener listener) {
        listeners = listeners.stream().filter(other -> other != listener).toList();
    }

    /** Returns whether {@link #compact} takes long, because a listener visits keys. */
    public boolean scansOnCompaction() {
        return listeners.stream().anyMatch(WriteListener::scansOnCompaction);
    }

    RecordCount added() {
        return new RecordCount(addedRecords.get(), addedBytes.get());
    }

    void countRemoved(RecordCount count) {
        removedRecords.addAndGet(count.records());
        removedBytes.addAndGet(count.bytes());
    }

    /** Returns the checkpoint of the key index. Its steps must run on the thread that runs the compactions. */
    public IndexCheckpoint checkpoint() {
        return checkpoint;
    }

    /** Returns whether the load has skipped records, whose checksums only a scrub verifies. */
    public boolean isLoadedFromCheckpoint() {
        return loadedFromCheckpoint;
    }

    /** Returns the damage that has been found in this store. */
    public StoreDamage damage() {
        return backend.damage();
    }

    /** Returns the backend, for scrubs and repairs. */
    public BufferedBackend backend() {
        return backend;
    }

    /** Returns the keys that these records of bucket {@code key} belong to, in ascending order. It may visit the whole index, but reads no record. */
    public List<ByteString> keysOf(Collection<byte[]> recordKeys) {
        var wanted = recordKeys.stream()
                .map(key -> new ReadRevision(RevisionKeys.main(key), RevisionKeys.sub(key)))
                .collect(Collectors.toSet());
        var revisions = recordKeys.stream().mapToLong(RevisionKeys::main).summaryStatistics();
        var found = new LinkedHashSet<ByteString>();
        for (var keys = index.all().ascending(node -> node.lastChange >= revisions.getMin()); keys.next(); ) {
            var history = keys.history();
            for (int at = history.find(revisions.getMax()); at >= 0 && history.main(at) >= revisions.getMin(); at--) {
                if (wanted.contains(new ReadRevision(history.main(at), history.sub(at))))
                    found.add(ByteString.copyFrom(keys.key()));
            }
        }
        return List.copyOf(found);
    }

    /** Begins a write at {@code revision() + 1}. Writer thread only; at most one write may be open. */
    public WriteTxn write() {
        if (writing) throw new IllegalStateException("the previous write has not been committed");
        writing = true;
        return new WriteTxn(this);
    }

    void finish(long newRevision, long addedKeys, long newRecords, long newBytes) {
        writing = false;
        if (newRevision == revision) return;
        addedRecords.addAndGet(newRecords);
        addedBytes.addAndGet(newBytes);
        long keys = keyCount;
        keyCount = keys + addedKeys;
        revision = newRevision;
    }

    /**
     * Returns the error of a read at this revision: {@link EtcdError#COMPACTED}, {@link EtcdError#FUTURE_REVISION}, or
     * null if it is readable.
     */
    public @Nullable EtcdError checkRevision(long atRevision) {
        return checkRevision(atRevision, revision);
    }

    private @Nullable EtcdError checkRevision(long atRevision, long current) {
        if (atRevision > current) return EtcdError.FUTURE_REVISION;
        return atRevision > 0 && atRevision < compactedRevision ? EtcdError.COMPACTED : null;
    }

    /**
     * Returns an optimistic reader for the events from a revision on. Does no I/O.
     *
     * @param prevKv whether the reader provides previous key-values, unless they are compacted already (spec W-12)
     */
    public HistoryReader history(long fromRevision, boolean prevKv) {
        return new HistoryReader(this, fromRevision, prevKv);
    }

    /**
     * Accepts a compaction, so that reads below it fail from now on. Writer thread only.
     *
     * @return null if it was accepted, otherwise the error (spec C-1)
     */
    public @Nullable EtcdError compact(long atRevision) {
        long previous = compactedRevision;
        var error = checkCompaction(atRevision);
        if (error != null) return error;
        backend.put(Bucket.META, CompactionQueue.SCHEDULED, RevisionKeys.start(atRevision));
        compactedRevision = atRevision;
        // Each compaction subsumes the earlier ones, so a full queue can drop one. The hash is then unknown.
        compactions.add(new PhysicalCompaction(this, atRevision, previous, !compactions.dropLastIfFull(), null));
        for (var listener : listeners) listener.onCompacted(atRevision);
        return null;
    }

    /** Returns the error with which {@link #compact} would fail now, or null. */
    public @Nullable EtcdError checkCompaction(long atRevision) {
        if (atRevision <= compactedRevision) return EtcdError.COMPACTED;
        return atRevision > revision ? EtcdError.FUTURE_REVISION : null;
    }

    /**
     * Returns the physical part of the oldest pending compaction, or null if there is none or it is not flushed yet.
     * Call it again after each flush and each finished run. Steps block, and must run on one thread at a time.
     */
    public @Nullable PhysicalCompaction compactionRun() {
        return compactions.nextRunnable();
    }

    /**
     * Computes HashKV (spec MT-15, FM-75). All members with the same revision and compacted revision get the same hash,
     * whatever they have flushed or deleted. At the revision of a recent compaction, returns the hash that it computed
     * (FM-76). Blocking I/O.
     *
     * @param atRevision 0 for the current revision; a negative value hashes nothing, as in etcd
     */
    public HashResult hashKv(long atRevision) {
        if (atRevision > 0) {
            var kept = compactions.hashAt(atRevision);
            if (kept.isPresent()) return kept.get().at(revision);
        }
        while (true) {
            long current = revision;
            long compacted = compactedRevision;
            var error = checkRevision(atRevision, current);
            if (error != null) return new HashResult(error, 0, compacted, atRevision, current);
            long at = atRevision == 0 ? current : atRevision;
            var run = incrementalHash(at, compacted);
            while (run.step()) {}
            var hash = run.value();
            if (hash.isPresent()) return new HashResult(null, hash.getAsInt(), compacted, at, current);
        }
    }

    /**
     * Returns an incremental form of {@link #hashKv}. It is the hash that the store has once it is compacted at
     * {@code compacted}, and is only valid if the {@link #compactedRevision} does not exceed that until it is finished.
     *
     * @param atRevision not above {@link #revision}
     */
    public IncrementalHash incrementalHash(long atRevision, long compacted) {
        return new IncrementalHash(this, atRevision, compacted);
    }

    /** Returns whether etcd's index would have no key at this revision, which changes the records that it hashes. */
    boolean hasNoKeyAt(long atRevision) {
        return placeholderRevision < 0 && index.all().count(atRevision) == 0;
    }

    /** Returns whether a record is a placeholder of {@code --bump-revision} that a compaction removes. */
    boolean isObsoletePlaceholder(byte[] recordKey, int valueBytes) {
        return valueBytes == 0 && RevisionKeys.main(recordKey) != placeholderRevision;
    }

    /** Returns the hash computed by the compaction at this revision, if it is a recent one (spec FM-76). */
    public Optional<HashResult> compactionHash(long atRevision) {
        return compactions.hashAt(atRevision);
    }

    /** Returns the hash of the last finished compaction, or empty if there was none since the store was opened. */
    public Optional<HashResult> lastCompactionHash() {
        return compactions.lastHash();
    }

    /**
     * Returns the space of deleted records to the file system, in chunks so that flushes can run in between. Blocking
     * I/O.
     *
     * @param thorough whether to free nearly all space, or to keep the blob files that are mostly in use
     * @param pause called after each chunk with its duration in nanoseconds, so that the caller can yield disk and CPU
     */
    public void defragment(boolean thorough, LongConsumer pause) {
        synchronized (defragmentLock) {
            reclaimedBytes = removedBytes.get();
            toleratedBytes = 0; // so that a defragmentation that fails is not repeated at once
            reclaimInChunks(thorough, pause);
        }
    }

    /**
     * Returns whether compactions have deleted enough since the last {@link #defragment}: at least 16 MiB, and a
     * quarter of the size in use.
     *
     * @param outOfSpace lowers the threshold to a twentieth of the size in use
     */
    public boolean isFragmented(boolean outOfSpace) {
        long threshold = outOfSpace ? 1 + sizeInUseBytes() / 20 : Math.max(MIN_RECLAIMABLE_BYTES, sizeInUseBytes() / 4);
        return (outOfSpace ? reclaimableBytes() : removedBytes.get() - reclaimedBytes) >= threshold;
    }

    /**
     * Returns the size of the records that compactions have deleted, and that a thorough {@link #defragment} would free. For the time before the store was
     * loaded, that is estimated as all space beyond its key-values.
     */
    public long reclaimableBytes() {
        return removedBytes.get() - reclaimedBytes + toleratedBytes;
    }

    /** Returns how much space deleted records may take before the member defragments the store. By default there is no limit. */
    public long maxWastedBytes() {
        return maxWastedBytes;
    }

    /** Sets {@link #maxWastedBytes}, for a feature that needs the free space to be reported accurately. */
    public void setMaxWastedBytes(long bytes) {
        maxWastedBytes = bytes;
    }

    private void reclaimInChunks(boolean thorough, LongConsumer pause) {
        var startNanos = new AtomicLong(environment.clock().nanoTime());
        Runnable afterStep = () -> {
            pause.accept(environment.clock().nanoTime() - startNanos.get());
            startNanos.set(environment.clock().nanoTime());
        };
        var blobs = backend.stored().collectBlobs(thorough, afterStep);
        toleratedBytes = thorough ? 0 : blobs.garbageBytes();
        long end = revision + 1;
        long step = Math.max(1, end / Math.max(1, (sizeBytes() - blobs.sizeBytes()) / RECLAIM_CHUNK_BYTES));
        var progress = environment.startProgress("defragmenting the database", Unit.REVISIONS, end);
        for (long from = 0; from < end; from += step) {
            backend.stored().reclaim(Bucket.KEY, RevisionKeys.start(from), RevisionKeys.start(from + step));
            progress.add(step);
            afterStep.run();
        }
        for (var bucket : EnumSet.complementOf(EnumSet.of(Bucket.KEY))) {
            backend.stored().reclaim(bucket, new byte[0], AFTER_ALL_KEYS);
            afterStep.run();
        }
    }

    /** The result of HashKV; {@code error} is null on success. */
    public record HashResult(
            @Nullable EtcdError error, int hash, long compactRevision, long hashRevision, long storeRevision) {
        HashResult at(long newStoreRevision) {
            return new HashResult(error, hash, compactRevision, hashRevision, newStoreRevision);
        }
    }
}
