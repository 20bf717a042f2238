package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.StoreDamage;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.checkpoint.IndexCheckpoint;
import io.actd.persistence.mvcc.checkpoint.LoadedStore;
import io.actd.persistence.mvcc.checkpoint.StoreLoader;
import io.actd.persistence.mvcc.compaction.Compactor;
import io.actd.persistence.mvcc.compaction.HashResult;
import io.actd.persistence.mvcc.compaction.IncrementalHash;
import io.actd.persistence.mvcc.index.IndexReader;
import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.read.HistoryReader;
import io.actd.persistence.mvcc.read.KeyValueReader;
import io.actd.persistence.mvcc.read.OpenReads;
import io.actd.persistence.mvcc.read.PagedRange;
import io.actd.persistence.mvcc.read.RangeSelection;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.persistence.mvcc.read.ReadTxn;
import io.actd.persistence.mvcc.read.RecordCache;
import io.actd.persistence.mvcc.read.StoreReader;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.persistence.mvcc.space.StoreSpace;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The multi-version key-value store: every revision of every key since the last compaction.
 *
 * <p>One writer thread calls {@link #write} and {@link #compact}. Reads may run on any thread at the same time. They do
 * not lock the index, so they never wait for a write or block one. The store guarantees:
 *
 * <ol>
 *   <li>Writes are atomic. A write adds its changes at {@code revision() + 1}, and {@link #revision} advances only when
 *       all of them are readable. A read at or below {@link #revision} never sees a partial write.
 *   <li>{@link #revision} and {@link #compactedRevision} never decrease.
 *   <li>{@link #compactedRevision} advances before a compaction deletes anything. A read at revision R is therefore
 *       complete if {@code compactedRevision() <= R} still holds <i>after</i> it.
 *   <li>A compaction postpones its deletions for an open {@link StoreReader#read} below it, for up to one minute and
 *       only while that is in use. It closes the transaction before it proceeds.
 * </ol>
 *
 * <p>Reads are thus optimistic, and each result must be validated by guarantee 3 or 4, which {@link ReadTxn} does:
 *
 * <ul>
 *   <li>{@link #get}, {@link #count} and {@link #hashKv} retry. {@link #getAt} reports the compaction as null.
 *   <li>{@link PagedRange} and {@link HistoryReader} validate each page, and throw {@link ReadCompactedException}. The
 *       caller must abandon the read. {@link IncrementalHash#value} is empty instead.
 *   <li>A caller that combines several reads, or must distinguish an absent key from a compacted one, must check
 *       {@link #compactedRevision} after its last read.
 *   <li>{@link StoreReader#readCost} is an unvalidated estimate. The answers of {@link #index()} are not validated
 *       either.
 * </ul>
 */
@ExtensionApi
public final class MvccStore {
    /** The memory for recently written or read key-values, which are kept outside the heap. */
    public static final MemoryBudgets.Part CACHE =
            new MemoryBudgets.Part(MemoryBudgets.Budget.CACHES, "records", 3, 64);

    // A WriteTxn changes these three.
    final BufferedBackend backend;
    final KeyIndex index;
    final RecordCache cache;

    private final IndexReader indexReader;
    private final StoreReader reader;
    private final StoreSpace space;
    private final IndexCheckpoint checkpoint;
    private final Compactor compactor;
    private final OperationCounters operations = new OperationCounters();

    // Monotonic.
    private volatile long revision;
    private volatile long keyCount;
    // Writer only.
    private boolean writing;

    /** Replaced as a whole, by the writer. */
    volatile List<WriteListener> listeners;

    private MvccStore(LoadedStore loaded, List<WriteListener> listeners) {
        var environment = loaded.environment();
        var openReads = new OpenReads(environment.clock());
        this.backend = loaded.backend();
        this.index = loaded.index();
        this.listeners = listeners;
        this.cache = new RecordCache(environment.memory().of(CACHE).limitBytes());
        this.indexReader = new IndexReader(index);
        this.space = new StoreSpace(backend, environment, loaded.all(), this::revision);
        this.checkpoint = new IndexCheckpoint(loaded, space, listeners);
        this.compactor = new Compactor(loaded, space, checkpoint, openReads);
        var records = new KeyValueReader(backend, cache, environment);
        this.reader = new StoreReader(index, records, openReads, space, compactor::compactedRevision);
        this.keyCount = index.liveKeys();
        // FM-66; R-9: never below the last accepted compaction.
        this.revision = Math.max(Math.max(1, loaded.lastRevision()), compactor.compactedRevision());
    }

    /**
     * Loads the key index from its checkpoint and from the backend (spec FM-66). The caller must resume an interrupted
     * compaction.
     *
     * @param leaseBytes the heap that the leases already take; see {@link MemoryBudgets#requireRoomToLoad}
     * @param leased receives each live key that has a lease, with the ID of that lease
     * @param listeners get the compacted revision and each change that the load reads, and all writes afterwards
     * @throws io.actd.persistence.backend.CorruptStoreException if a record that the index needs is damaged
     * @throws IllegalStateException if the index does not fit into the heap
     */
    public static MvccStore load(
            BufferedBackend backend,
            Environment environment,
            long leaseBytes,
            ObjLongConsumer<ByteString> leased,
            WriteListener... listeners) {
        var loader = new StoreLoader(backend, environment, leaseBytes, List.of(listeners));
        return new MvccStore(loader.load(leased), List.of(listeners));
    }

    /** Returns the part that opens read transactions. */
    public StoreReader reader() {
        return reader;
    }

    /** Returns a read-only view of the key index. */
    public IndexReader index() {
        return indexReader;
    }

    /** Returns the part that measures and frees disk space. */
    public StoreSpace space() {
        return space;
    }

    /** Returns the part that deletes the records of accepted compactions. */
    public Compactor compactor() {
        return compactor;
    }

    /** Returns the checkpoint of the key index. Its steps must run on the thread that runs the compactions. */
    public IndexCheckpoint checkpoint() {
        return checkpoint;
    }

    /** Returns the main revision of the last committed write, which is 1 in a new store (spec R-1). */
    public long revision() {
        return revision;
    }

    /** Returns the revision of the last accepted compaction, or -1 if there was none (spec FM-66). */
    public long compactedRevision() {
        return compactor.compactedRevision();
    }

    /** Returns the jumps of the revision. A jump is listed before {@link #revision} reaches its end. */
    public RevisionJumps jumps() {
        return compactor.jumps();
    }

    /** Returns the number of live keys. */
    public long keyCount() {
        return keyCount;
    }

    /**
     * Estimates the heap used by the key index and the pointers in bytes. That includes the index's capacity to delete
     * every key.
     */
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

    /** Returns whether {@link #releaseIndex} was called. */
    public boolean isIndexReleased() {
        return index.isReleased();
    }

    /** Returns the counters of reads and writes since the store was loaded. */
    public OperationCounters operations() {
        return operations;
    }

    /**
     * Returns the current key-value of a key, or null if it is absent. Blocking I/O.
     *
     * @throws io.actd.persistence.backend.CorruptStoreException if its record is damaged
     */
    public @Nullable KeyValue get(ByteString key) {
        return readCurrent(txn -> Optional.ofNullable(txn.get(key))).orElse(null);
    }

    /** Returns the current number of keys in a range. Reads only the index. */
    public long count(KeyRange range) {
        return readCurrent(txn -> txn.count(range));
    }

    /**
     * Returns the selected key-values in order. Blocking I/O.
     *
     * @throws ReadCompactedException if a compaction has passed {@code oldestRevision}
     */
    public List<KeyValue> fetch(RangeSelection selection, long oldestRevision) {
        return reader.optimisticRead(oldestRevision).fetch(selection);
    }

    /** Estimates from the index how many of the first {@code limit} keys of a range fit into a page of this size. */
    public long countFitting(KeyRange range, long atRevision, long limit, long pageBytes) {
        return reader.readCost(range, ReadRevision.of(atRevision), limit, pageBytes, false)
                .keyValues();
    }

    /** Returns whether a read has failed only because a compaction has passed it, or because the store was closed. */
    public static boolean isInvalidatedRead(Throwable failure) {
        return failure instanceof BackendClosedException || failure instanceof ReadCompactedException;
    }

    private <T> T readCurrent(Function<ReadTxn, T> read) {
        operations.recordRead(1);
        while (true) {
            try {
                return read.apply(reader.optimisticRead(revision));
            } catch (ReadCompactedException e) {
                // try again at a newer revision
            }
        }
    }

    /**
     * Returns a key-value as of a revision, as for the prev_kv of an event (spec W-12). Returns null if the key is
     * absent, or the revision is compacted or in the future.
     */
    public @Nullable KeyValue getAt(ByteString key, long atRevision) {
        if (atRevision <= 0 || checkRevision(atRevision, revision) != null) return null;
        try {
            return reader.optimisticRead(atRevision).get(key);
        } catch (ReadCompactedException e) {
            return null;
        }
    }

    /**
     * Adds a listener for the following writes, unless the store has it already. Writer thread only, and not during a
     * write.
     */
    public void addListener(WriteListener listener) {
        listeners = Stream.concat(listeners.stream(), Stream.of(listener))
                .distinct()
                .toList();
    }

    /** Removes a listener, if the store has it. Writer thread only, and not during a write. */
    @SuppressWarnings("ReferenceEquality")
    public void removeListener(WriteListener listener) {
        listeners = listeners.stream().filter(other -> other != listener).toList();
    }

    /** Returns whether {@link #compact} takes long, because a listener visits keys. */
    public boolean scansOnCompaction() {
        return listeners.stream().anyMatch(WriteListener::scansOnCompaction);
    }

    /** Returns the damage that has been found in this store. */
    public StoreDamage damage() {
        return backend.damage();
    }

    /** Returns the backend, for scrubs and repairs. */
    public BufferedBackend backend() {
        return backend;
    }

    /**
     * Begins a write at {@code revision() + 1}. Writer thread only.
     *
     * @throws IllegalStateException if the previous write has not been committed
     */
    public WriteTxn write() {
        if (writing) throw new IllegalStateException("the previous write has not been committed");
        writing = true;
        return new WriteTxn(this);
    }

    /**
     * Advances the revision without a change, over revisions that another store has compacted. The same command must
     * then write or compact, because only that makes the revision durable. Writer thread only.
     */
    public void skipTo(long newRevision) {
        if (newRevision > revision) revision = newRevision;
    }

    /**
     * Advances the revision without a change, and marks the skipped revisions as {@linkplain RevisionJumps lost}.
     * Writer thread only, and not during a write.
     *
     * @param newRevision above {@link #revision}
     */
    public void jumpTo(long newRevision) {
        compactor.addJump(revision, newRevision);
        backend.put(Bucket.KEY, RevisionKeys.start(newRevision), new byte[0]);
        finish(newRevision, 0, 1, RevisionKeys.PUT_LENGTH);
    }

    void finish(long newRevision, long addedKeys, long newRecords, long newBytes) {
        writing = false;
        if (newRevision == revision) return;
        space.countAdded(newRecords, newBytes);
        long keys = keyCount;
        keyCount = keys + addedKeys;
        revision = newRevision;
    }

    /**
     * Returns the error of a read at this revision: {@link EtcdError#COMPACTED}, {@link EtcdError#FUTURE_REVISION}, or
     * null if it is readable. A lost revision counts as compacted.
     */
    public @Nullable EtcdError checkRevision(long atRevision) {
        return checkRevision(atRevision, revision);
    }

    private @Nullable EtcdError checkRevision(long atRevision, long current) {
        if (atRevision > current) return EtcdError.FUTURE_REVISION;
        boolean gone = atRevision > 0 && (atRevision < compactedRevision() || jumps().isLost(atRevision));
        return gone ? EtcdError.COMPACTED : null;
    }

    /**
     * Accepts a compaction, so that reads below it fail from now on. For a lost revision it compacts at the end of the
     * jump, so that the compacted revision is always readable. Writer thread only.
     *
     * @return null if it was accepted, otherwise the error (spec C-1)
     */
    public @Nullable EtcdError compact(long atRevision) {
        var error = checkCompaction(atRevision);
        if (error != null) return error;
        long compacted = jumps().ceiling(atRevision);
        compactor.schedule(compacted);
        for (var listener : listeners) listener.onCompacted(compacted);
        return null;
    }

    /** Returns the error with which {@link #compact} would fail now, or null. */
    public @Nullable EtcdError checkCompaction(long atRevision) {
        if (atRevision <= compactedRevision()) return EtcdError.COMPACTED;
        return atRevision > revision ? EtcdError.FUTURE_REVISION : null;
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
            var kept = compactor.hashAt(atRevision);
            if (kept.isPresent()) return kept.get().at(revision);
        }
        while (true) {
            long current = revision;
            long compacted = compactedRevision();
            var error = checkRevision(atRevision, current);
            if (error != null) return new HashResult(error, 0, compacted, atRevision, current);
            long at = atRevision == 0 ? current : atRevision;
            var run = compactor.incrementalHash(at, compacted);
            while (run.step()) {}
            var hash = run.value();
            if (hash.isPresent()) return new HashResult(null, hash.getAsInt(), compacted, at, current);
        }
    }

    /**
     * Returns whether the index proves that a key has existed without a change in these revisions, both inclusive. They
     * may be compacted. Nothing is known about those before a jump, or a restore with {@code --bump-revision}.
     */
    public boolean isUnchanged(ByteString key, long fromRevision, long toRevision) {
        long modRevision = indexReader.modRevisionAt(key, toRevision);
        return modRevision > 0 && modRevision < fromRevision && fromRevision >= compactor.placeholderRevision;
    }
}
