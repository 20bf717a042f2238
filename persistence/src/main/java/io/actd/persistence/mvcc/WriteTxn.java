package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.index.KeyHistory;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.KeySlice;
import io.actd.persistence.mvcc.index.LazyTombstones;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.read.ReadTxn;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A write transaction. All its changes share one main revision (spec R-2). They go straight to the index and the write
 * buffer, above the published revision, so readers ignore them until {@link #commit}. Apart from the key index, its
 * memory does not depend on the number of changes.
 */
@ExtensionApi
public final class WriteTxn {
    /** The heap of a buffered record or an event, excluding its key and value. */
    private static final long CHANGE_OVERHEAD_BYTES = 150;
    /**
     * Above this size, the events are dropped. It is larger than any write within the default request limit that stores
     * only its own payload.
     */
    private static final long MAX_EVENT_BYTES = 2 << 20;
    /** The events of more changes than this always exceed {@link #MAX_EVENT_BYTES}. */
    private static final long MAX_EVENTS = MAX_EVENT_BYTES / CHANGE_OVERHEAD_BYTES;
    /** Above this size, the records are spilled from the write buffer to the backend. */
    private static final long MAX_BUFFERED_BYTES = 2 << 20;

    private final MvccStore store;
    private final List<WriteListener> listeners;
    private final long beginRevision;
    private final long main;
    private List<Event> events = new ArrayList<>(2);
    private int nextSub;
    private int ranges;
    private int puts;
    private int deletes;
    private long putBytes;
    private long addedKeys;
    private long addedBytes;
    private long bufferedBytes;
    private boolean revokesLease;
    private boolean committed;

    WriteTxn(MvccStore store) {
        this.store = store;
        this.listeners = store.listeners;
        this.beginRevision = store.revision();
        this.main = beginRevision + 1;
    }

    /** Returns true once anything was changed (spec R-8). */
    public boolean hasChanges() {
        return nextSub > 0;
    }

    // The revision that includes this write's changes, which are the only ones at `main`.
    private long ownRevision() {
        return hasChanges() ? main : beginRevision;
    }

    /** Returns the current key-value, including this write's changes, or null if the key is absent. */
    public @Nullable KeyValue get(ByteString key) {
        ranges++;
        return store.reader().optimisticRead(main).get(key);
    }

    /**
     * Returns the point after the changes so far, at which a {@link ReadTxn} can read once this write is committed
     * (spec TX-9).
     */
    public ReadRevision position() {
        return hasChanges() ? new ReadRevision(main, nextSub) : ReadRevision.of(beginRevision);
    }

    /** Adds ranges that are read for this write elsewhere to its {@link OperationCounters}. */
    public void countRanges(int count) {
        ranges += count;
    }

    /** Puts a key and returns the new key-value. */
    public KeyValue put(ByteString key, ByteString value, long lease) {
        checkOpen();
        puts++;
        for (var listener : listeners) listener.onPut(key, value.size());
        putBytes += (long) key.size() + value.size();
        int sub = nextSub++;
        var kv = store.index.put(key, main, sub, value, lease);
        if (kv.getVersion() == 1) addedKeys++;
        var record = kv.toByteArray();
        store.cache.put(main, sub, record);
        // The event shares the record's array. The given value may be a small part of a large command.
        add(RevisionKeys.put(main, sub), record, Event.EventType.PUT, KeyValueDecoder.parse(record));
        return kv;
    }

    /**
     * Adds a valid record of another store unchanged, and returns its event. The records must have this write's main
     * revision and ascend, and the write must make no other change. The key's earlier records may be missing.
     */
    public Event copy(byte[] recordKey, byte[] record) {
        checkOpen();
        nextSub++;
        var change = KeyValueDecoder.change(recordKey, record);
        var event = KeyValueDecoder.event(recordKey, KeyValueDecoder.parse(record));
        var kv = event.getKv();
        var before = store.index.get(change.key());
        if (record.length == 0) {
            RevisionRecords.retainPlaceholder(recordKey, store.backend::put);
            store.compactor().placeholderRevision = main;
        } else if (event.getType() == Event.EventType.PUT) {
            puts++;
            var key = UnsafeByteOperations.unsafeWrap(change.key()); // does not retain the value
            for (var listener : listeners) listener.onPut(key, kv.getValue().size());
            if (before == null || !before.isLive()) addedKeys++;
            store.index.add(change);
        } else if (before != null && before.isLive()) {
            for (var listener : listeners) listener.onDelete(kv.getKey(), main, before.lease != 0);
            addedKeys--;
            store.index.add(change);
        }
        add(recordKey, record, event.getType(), kv);
        return event;
    }

    private void add(byte[] recordKey, byte[] record, Event.EventType type, KeyValue kv) {
        if (bufferedBytes > MAX_BUFFERED_BYTES) {
            store.backend.spill();
            bufferedBytes = 0;
        }
        store.backend.put(Bucket.KEY, recordKey, record);
        addedBytes += (long) recordKey.length + record.length;
        bufferedBytes += record.length + CHANGE_OVERHEAD_BYTES;
        if (addedBytes + nextSub * CHANGE_OVERHEAD_BYTES > MAX_EVENT_BYTES) events = List.of();
        else events.add(Event.newBuilder().setType(type).setKv(kv).build());
    }

    /** Tells the listeners that this write deletes the keys of a lease that ends. */
    public void markAsLeaseRevocation() {
        revokesLease = true;
    }

    /** Deletes the keys of the range and returns their number. */
    public long delete(KeyRange range) {
        return delete(range, key -> {});
    }

    /**
     * Deletes the keys of the range in ascending order, and returns their number (spec D-1).
     *
     * @param leased receives each deleted key that has a lease
     */
    public long delete(KeyRange range, Consumer<ByteString> leased) {
        checkOpen();
        deletes++;
        int before = nextSub;
        var slice = store.index.slice(range);
        if (!range.isSingle() && slice.count(main) > MAX_EVENTS) deleteByLeaf(slice, leased);
        else deleteByKey(slice, leased);
        return (long) nextSub - before;
    }

    private void deleteByKey(KeySlice slice, Consumer<ByteString> leased) {
        for (var keys = slice.ascendingLive(); keys.next(); ) {
            var history = keys.history();
            if (!history.isLive()) continue;
            var indexKey = keys.key();
            var key = UnsafeByteOperations.unsafeWrap(indexKey);
            int sub = beginDelete(key, history, leased);
            store.index.delete(indexKey, main, sub);
            add(
                    RevisionKeys.tombstone(main, sub),
                    KeyValueDecoder.tombstone(indexKey),
                    Event.EventType.DELETE,
                    KeyValueDecoder.deleted(key, main));
        }
    }

    /** Copies each leaf of the index once, and leaves it to the flush to encode and write the tombstones. */
    private void deleteByLeaf(KeySlice slice, Consumer<ByteString> leased) {
        events = List.of();
        var tombstones = new LazyTombstones(store.backend, slice, main, nextSub);
        KeyHistory.Update delete = (key, history) -> {
            if (!history.isLive() || !slice.contains(key)) return history;
            tombstones.add(key);
            return history.deleted(main, beginDelete(UnsafeByteOperations.unsafeWrap(key), history, leased));
        };
        for (var key = slice.firstLiveKey(); key != null; key = slice.from(key).firstLiveKey()) {
            store.index.updateLeaf(key, delete);
        }
        store.backend.put(tombstones);
        addedBytes += tombstones.bytes();
    }

    /** Reports and counts the deletion of a key, and returns its sub revision. */
    private int beginDelete(ByteString key, KeyHistory history, Consumer<ByteString> leased) {
        for (var listener : listeners) listener.onDelete(key, main, revokesLease);
        if (history.lease != 0) leased.accept(key);
        addedKeys--;
        return nextSub++;
    }

    /** Publishes the changes and returns the store's revision, which is incremented only if anything changed. */
    public long commit() {
        checkOpen();
        committed = true;
        store.operations().recordTxn(ranges, puts, deletes, putBytes);
        for (var listener : listeners) listener.onCommit();
        store.finish(ownRevision(), addedKeys, nextSub, addedBytes);
        return ownRevision();
    }

    /**
     * Commits, and returns the events in sub revision order, or null if nothing has changed. They are empty if they
     * exceed about 2 MiB, in which case they must be read from the history.
     */
    public @Nullable RevisionEvents commitWithEvents() {
        long revision = commit();
        return hasChanges() ? new RevisionEvents(revision, events) : null;
    }

    private void checkOpen() {
        if (committed) throw new IllegalStateException("the write is already committed");
    }
}
