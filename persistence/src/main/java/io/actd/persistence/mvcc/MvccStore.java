package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.KeyValue;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The multi-version store: every revision of every key since the last compaction.
 *
 * <p>One writer thread ({@link #write}, {@link #compact}); all reads may run on any thread meanwhile and see a single
 * revision. Reads never wait for the writer nor the writer for them.
 */
public final class MvccStore {
    /** The smallest {@link ReadCost} of a key: the time to visit it, and the memory of its decoded form. */
    public static final int MIN_KEY_COST_BYTES = 512;

    /** About how many bytes are rewritten at a time when space is given back. */
    private static final long RECLAIM_CHUNK_BYTES = 4 << 20;

    private static final long MIN_RECLAIMABLE_BYTES = 16 << 20;

    /** Sorts behind every id of eight bytes, and behind every name. */
    private static final byte[] AFTER_ALL_KEYS = {-1, -1, -1, -1, -1, -1, -1, -1, -1};
    // A read picks its revision, reads without any lock, and then looks at the compacted revision again. If that has
    // passed the revision of the read, pairs may be missing, and the answer is thrown away.

    /** Called while loading, for each live pair that has a lease. */
    @FunctionalInterface
    public interface LeaseAttachmentListener {
        void onAttached(ByteString key, long lease);
    }

    private final BufferedBackend backend;
    private final Environment environment;
    private final KeyIndex index;
    private final KeyValueReader keyValueReader;
    private final RangeReader reader;
    private final CompactionQueue compactions;
    private final OpenReads openReads;
    private final OperationCounters operations = new OperationCounters();
    // Keys and values of all rows of bucket key; those of other buckets are few and small.
    private final RecordStats recordStats;
    private final Object defragmentLock = new Object();
    private volatile long reclaimedBytes;
    // Monotonic.
    private volatile long revision;
    // Monotonic; raised before anything is removed.
    private volatile long compactedRevision;
    private volatile long keyCount;
    // Writer only.
    private boolean writing;

    private MvccStore(
            BufferedBackend backend,
            Environment environment,
            StoreLoader loaded,
            LeaseAttachmentListener leaseListener,
            long cacheBytes) {
        this.backend = backend;
        this.environment = environment;
        this.index = loaded.index();
        this.keyValueReader = new KeyValueReader(backend, cacheBytes);
        this.reader = new RangeReader(index, keyValueReader);
        this.compactions = new CompactionQueue(backend);
        this.openReads = new OpenReads(environment.clock());
        this.recordStats = new RecordStats(loaded.records(), loaded.recordBytes());
        this.keyCount = index.liveKeys();
        loaded.drainLeases(leaseListener);
        long scheduled = StoreLoader.decodeRevision(backend.get(Bucket.META, CompactionQueue.SCHEDULED));
        long finished = StoreLoader.decodeRevision(backend.get(Bucket.META, CompactionQueue.FINISHED));
        // FM-66; R-9: never below the last accepted compaction.
        this.revision = Math.max(Math.max(1, loaded.lastMain()), Math.max(scheduled, finished));
        this.compactedRevision = Math.max(scheduled, finished);
        if (scheduled > finished) compactions.add(compaction(scheduled, finished, true));
    }

    /** Loads the key index from the backend (spec FM-66); the caller must resume an interrupted compaction. */
    public static MvccStore load(
            BufferedBackend backend, Environment environment, LeaseAttachmentListener leaseListener) {
        return load(
                backend,
                environment,
                leaseListener,
                environment.memory().of(MemoryBudgets.Budget.CACHE).limitBytes());
    }

    /** As {@link #load(BufferedBackend, Environment, LeasedPairs)}, with a cache of so many bytes. */
    public static MvccStore load(
            BufferedBackend backend, Environment environment, LeaseAttachmentListener leaseListener, long cacheBytes) {
        var loader = new StoreLoader(
                environment.memory().of(MemoryBudgets.Budget.STATE).limitBytes() / 4);
        backend.forEach(Bucket.KEY, loader::add);
        return new MvccStore(backend, environment, loader, leaseListener, cacheBytes);
    }

    /** Main revision of the last finished write; 1 in a new store (spec R-1). */
    public long revision() {
        return revision;
    }

    /** Last accepted compaction, -1 if none (spec FM-66). */
    public long compactedRevision() {
        return compactedRevision;
    }

    /** Live keys now. */
    public long keyCount() {
        return keyCount;
    }

    /** An estimate of the heap that the key index takes, in bytes, with room for deleting every key. */
    public long indexBytes() {
        return index.heapBytes();
    }

    /** The heap that cached key-values take, in bytes. */
    public long cacheBytes() {
        return keyValueReader.cachedBytes();
    }

    /** Reads and writes since it was loaded. */
    public OperationCounters operations() {
        return operations;
    }

    /** Bytes on disk and waiting to get there. */
    public long sizeBytes() {
        return backend.sizeBytes();
    }

    /** Bytes of the rows that were loaded or written since. Monotonic. */
    public long writtenBytes() {
        return recordStats.addedBytes();
    }

    /** Bytes of the rows no compaction has removed: what would be left of {@link #sizeBytes} at best. */
    public long sizeInUseBytes() {
        return recordStats.bytes();
    }

    /**
     * All rows as of the last flush, with upper limits for bucket {@code key}, for readers that must know its size before they
     * read it.
     *
     * @param maxBytes of their keys and values
     */
    public record FlushedView(Backend.View view, long maxRecords, long maxBytes) {}

    /** Its view must be closed. */
    public FlushedView flushedView() {
        // The order matters: rows counted as removed before are surely not in the view, and rows in the view are surely
        // counted as added after.
        long removed = recordStats.removed();
        long removedBytes = recordStats.removedBytes();
        var view = backend.flushedView();
        return new FlushedView(view, recordStats.added() - removed, recordStats.addedBytes() - removedBytes);
    }

    /**
     * Pairs of the range (spec RG-4 to RG-8).
     *
     * @param atRevision 0 or less: newest
     * @param limit 0: all; -1: count only, no pairs
     */
    public RangeResult range(KeyRange range, long atRevision, long limit) {
        operations.recordRange();
        while (true) {
            long current = revision;
            var error = checkRevision(atRevision, current);
            if (error != null) return new RangeResult(error, current, 0, List.of());
            long at = atRevision > 0 ? atRevision : current;
            var result = reader.read(range, at, limit, current);
            if (at >= compactedRevision) {
                if (result == null) throw missingRecord(at);
                return result;
            }
            // A compaction came in between: try again, and either see it or read at a newer revision.
        }
    }

    /**
     * Begins reads at this revision and later ones. The result must be closed.
     *
     * @throws ReadCompactedException if the revision is compacted
     */
    public ReadTxn read(long oldestRevision) {
        var txn = new ReadTxn(index, keyValueReader, openReads, oldestRevision);
        if (oldestRevision >= compactedRevision) return txn;
        txn.close();
        throw new ReadCompactedException(oldestRevision);
    }

    /**
     * What a read of the first key-values of a range takes.
     *
     * @param keyValues how many it finds
     * @param bytes their length, where each key that it visits counts at least {@link #MIN_KEY_COST_BYTES}
     */
    public record ReadCost(long keyValues, long bytes) {}

    /**
     * Estimates a read from the index alone. It stops after the key with which the cost exceeds {@code maxBytes}.
     *
     * @param limit the number of key-values to read; 0 or less: all
     */
    public ReadCost readCost(KeyRange range, ReadRevision at, long limit, long maxBytes) {
        long found = 0;
        long bytes = 0;
        for (var keys = index.slice(range).ascending();
                (limit <= 0 || found < limit) && bytes <= maxBytes && keys.next(); ) {
            var history = keys.history();
            int live = at.liveIn(history);
            if (live >= 0) found++;
            bytes += Math.max(MIN_KEY_COST_BYTES, live < 0 ? 0 : history.recordBytes(live));
        }
        return new ReadCost(found, bytes);
    }

    /** The live key of the range that was created first, null if there is none. Reads no row. */
    public @Nullable ByteString firstCreatedKey(KeyRange range) {
        var first = index.slice(range).firstCreatedKey();
        return first == null ? null : ByteString.copyFrom(first);
    }

    /** As {@link #firstCreatedKey}, of those created before that revision the last. */
    public @Nullable ByteString lastCreatedKey(KeyRange range, long before) {
        var last = index.slice(range).lastCreatedKey(before);
        return last == null ? null : ByteString.copyFrom(last);
    }

    /** The pair as of a revision, null if absent, compacted or in the future: for prev_kv of events (spec W-12). */
    public @Nullable KeyValue getAt(ByteString key, long atRevision) {
        if (atRevision <= 0 || checkRevision(atRevision, revision) != null) return null;
        var result = reader.read(KeyRange.of(key, ByteString.EMPTY), atRevision, 0, atRevision);
        if (atRevision < compactedRevision) return null;
        if (result == null) throw missingRecord(atRevision);
        return result.kvs().isEmpty() ? null : result.kvs().getFirst();
    }

    /** Begins a write at {@code revision() + 1}. Writer thread; at most one open. */
    public WriteTxn write() {
        if (writing) throw new IllegalStateException("the write before has not ended");
        writing = true;
        return new StoreWriteTxn(this, index, reader, backend);
    }

    void finish(long newRevision, long addedKeys, long addedRecords, long addedBytes) {
        writing = false;
        if (newRevision == revision) return;
        recordStats.add(addedRecords, addedBytes);
        long keys = keyCount;
        keyCount = keys + addedKeys;
        revision = newRevision;
    }

    /** The refusal that a read at that revision gets now: {@link EtcdError#COMPACTED}, {@link EtcdError#FUTURE_REVISION} or null. */
    public @Nullable EtcdError checkRevision(long atRevision) {
        return checkRevision(atRevision, revision);
    }

    @Nullable
    EtcdError checkRevision(long atRevision, long current) {
        if (atRevision > current) return EtcdError.FUTURE_REVISION;
        return atRevision > 0 && atRevision < compactedRevision ? EtcdError.COMPACTED : null;
    }

    static IllegalStateException missingRecord(long revision) {
        return new IllegalStateException("the index names a row that is not stored, read at revision " + revision);
    }

    /**
     * Events of revisions {@code from..to} (inclusive), oldest first, restricted to keys the filter accepts; blocking
     * I/O. Stops after {@code maxRevisions} distinct revisions or about {@code maxBytes}, or after reading a multiple
     * of that without a match, but never inside a revision.
     */
    public HistoryPage history(long from, long to, Predicate<ByteString> keys, int maxRevisions, long maxBytes) {
        return history(from, to, new HistoryReader(keys, maxRevisions, maxBytes, Long.MAX_VALUE));
    }

    /**
     * As {@link #history(long, long, Predicate, int, long)}, in at most twice {@code maxBytes} of heap: the page ends before a
     * revision that is larger than {@code maxBytes}. Use {@link #readRevision} for that one.
     */
    public HistoryPage boundedHistory(long from, long to, Predicate<ByteString> keys, int maxRevisions, long maxBytes) {
        return history(from, to, new HistoryReader(keys, maxRevisions, maxBytes, maxBytes));
    }

    private HistoryPage history(long from, long to, HistoryReader pageReader) {
        if (from < compactedRevision) return HistoryPage.compacted(from);
        long last = Math.min(to, revision);
        if (from > last) return new HistoryPage(null, List.of(), Math.max(from, last + 1), false);
        var page = pageReader.read(backend, from, last);
        return from < compactedRevision ? HistoryPage.compacted(from) : page;
    }

    /**
     * @param error {@link EtcdError#COMPACTED} if {@code from} is below the compacted revision, else null
     * @param revisions those with at least one matching event
     * @param nextRevision where to go on; {@code to + 1} when all was read, but at most {@code revision() + 1}
     * @param nextIsLarge the page ends because {@code nextRevision} is too large for any page
     */
    public record HistoryPage(
            @Nullable EtcdError error, List<RevisionEvents> revisions, long nextRevision, boolean nextIsLarge) {
        static HistoryPage compacted(long from) {
            return new HistoryPage(EtcdError.COMPACTED, List.of(), from, false);
        }
    }

    /**
     * Opens a reader for the events of one revision of any size. Does no I/O. The reader must be closed.
     *
     * @param atRevision not above {@link #revision}
     * @param prevKv whether events get their {@code prev_kv}, unless that is compacted already (spec W-12)
     */
    public RevisionReader readRevision(long atRevision, KeyRange range, boolean prevKv) {
        boolean withPrevious = prevKv && atRevision > compactedRevision;
        var source = new RevisionReader.Source(backend, index, keyValueReader, openReads, this::compactedRevision);
        return new RevisionReader(source, atRevision, range, withPrevious);
    }

    /** The encoded size of the pair that {@link #getAt} would read, 0 if there is none. Reads no row. */
    public int sizeAt(ByteString key, long atRevision) {
        var history = index.get(key.toByteArray());
        int at = history == null ? -1 : history.find(atRevision);
        return history == null || at < 0 ? 0 : history.recordBytes(at);
    }

    /** Accepts a compaction: reads below are refused from now on. Writer thread. Null if accepted (spec C-1). */
    public @Nullable EtcdError compact(long atRevision) {
        long previous = compactedRevision;
        if (atRevision <= previous) return EtcdError.COMPACTED;
        if (atRevision > revision) return EtcdError.FUTURE_REVISION;
        backend.put(Bucket.META, CompactionQueue.SCHEDULED, RevisionKeys.start(atRevision));
        compactedRevision = atRevision;
        // Each compaction includes the ones before it, so a long queue can skip one. Its hash is then unknown.
        compactions.add(compaction(atRevision, previous, compactions.dropLastIfFull()));
        return null;
    }

    private PhysicalCompaction compaction(long atRevision, long previous, boolean resumed) {
        return new PhysicalCompaction(
                atRevision,
                previous,
                resumed,
                index,
                backend,
                compactions,
                openReads,
                recordStats,
                environment.failpoints());
    }

    /**
     * The physical part of the oldest unfinished compaction, null if there is none or its acceptance is not flushed
     * yet: ask again after each flush and after each finished run. Steps block; one thread at a time.
     */
    public @Nullable CompactionRun compactionRun() {
        return compactions.nextRunnable();
    }

    /** Removes old rows in batches; each step is durable on its own, the last marks it finished (spec C-4, D11). */
    public interface CompactionRun {
        long revision();

        /** Looks at up to {@code maxRecords} rows and removes what is not kept; false when finished and marked. */
        boolean step(int maxRecords);
    }

    /**
     * HashKV (spec MT-15, FM-75): equal on all members at the same revision and compacted revision, whatever is
     * flushed or removed yet. At one of the last compacted revisions, the hash taken then (FM-76). Blocking I/O.
     *
     * @param atRevision 0: newest; less: before everything, as in etcd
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
            run.step(Long.MAX_VALUE);
            var hash = run.value();
            if (hash.isPresent()) return new HashResult(null, hash.getAsInt(), compacted, at, current);
        }
    }

    /**
     * Takes the hash of {@link #hashKv} step by step. The hash is only valid if {@code compacted} stays the {@link
     * #compactedRevision} until its end.
     *
     * @param atRevision not above {@link #revision}
     */
    public IncrementalHash incrementalHash(long atRevision, long compacted) {
        return new IncrementalHash(backend, index, atRevision, compacted, this::compactedRevision);
    }

    /** The hash that the compaction at that revision has left, if it is one of the last (spec FM-76). */
    public Optional<HashResult> compactionHash(long atRevision) {
        return compactions.hashAt(atRevision);
    }

    /** The hash of the last finished compaction; empty if there was none since the store was opened. */
    public Optional<HashResult> lastCompactionHash() {
        return compactions.lastHash();
    }

    /**
     * Gives the space of removed rows back, a slice at a time: flushes take their turns in between. Blocking I/O.
     *
     * @param pause called after each slice with the nanoseconds that it took, to let others have disk and processor
     */
    public void defragment(LongConsumer pause) {
        synchronized (defragmentLock) {
            reclaimedBytes = recordStats.removedBytes();
            reclaimInChunks(pause);
        }
    }

    /** Whether compactions have removed enough since the last {@link #defragment}: 16 MiB, and a quarter of the rows that are left. */
    public boolean isFragmented() {
        return recordStats.removedBytes() - reclaimedBytes >= Math.max(MIN_RECLAIMABLE_BYTES, sizeInUseBytes() / 4);
    }

    private void reclaimInChunks(LongConsumer pause) {
        long end = revision + 1;
        long step = Math.max(1, end / Math.max(1, sizeBytes() / RECLAIM_CHUNK_BYTES));
        for (long from = 0; from < end; from += step) {
            long startNanos = environment.clock().nanoTime();
            backend.reclaim(Bucket.KEY, RevisionKeys.start(from), RevisionKeys.start(from + step));
            pause.accept(environment.clock().nanoTime() - startNanos);
        }
        for (var bucket : EnumSet.complementOf(EnumSet.of(Bucket.KEY))) {
            long startNanos = environment.clock().nanoTime();
            backend.reclaim(bucket, new byte[0], AFTER_ALL_KEYS);
            pause.accept(environment.clock().nanoTime() - startNanos);
        }
    }

    /** Answer of HashKV; {@code error} null if fine. */
    public record HashResult(
            @Nullable EtcdError error, int hash, long compactRevision, long hashRevision, long storeRevision) {
        HashResult at(long newStoreRevision) {
            return new HashResult(error, hash, compactRevision, hashRevision, newStoreRevision);
        }
    }
}
