package io.actd.persistence.mvcc.index;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.protocol.mvcc.KeyValue;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory index from every key to its history. A key that was put once and shares a prefix with its neighbours
 * needs about 15 to 25 bytes.
 *
 * <p>Readers take no lock. The writer and a compaction exclude each other, one key or leaf at a time.
 */
public final class KeyIndex {
    /** The approximate size that a tombstone adds to a packed history. */
    private static final int TOMBSTONE_BYTES = 5;

    private volatile KeyNode root;
    private volatile long heapBytes;
    private volatile boolean released;

    KeyIndex(KeyNode root) {
        setRoot(root);
    }

    private void setRoot(KeyNode next) {
        root = next;
        heapBytes = next.heapBytes + (long) TOMBSTONE_BYTES * next.live;
    }

    /** @throws BackendClosedException if the index is released */
    KeyNode root() {
        var seen = root;
        if (released) throw new BackendClosedException();
        return seen;
    }

    /** Frees the memory of the index, and makes every later use fail. */
    public synchronized void release() {
        released = true;
        setRoot(KeyNode.Leaf.EMPTY);
    }

    public boolean isReleased() {
        return released;
    }

    /** Estimates the heap used by the index in bytes, including the capacity to delete every key. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Returns the number of keys that currently exist. */
    public long liveKeys() {
        return root.live;
    }

    /** Returns the history of a key, or null if it has none. */
    public @Nullable KeyHistory get(byte[] key) {
        var leaf = root().leafOf(key);
        int at = leaf.search(key);
        return at < 0 ? null : leaf.history(at);
    }

    /** Returns a live view of the keys in a range. */
    public KeySlice slice(KeyRange range) {
        var from = range.key().toByteArray();
        if (range.isSingle()) return new KeySlice(this, from, RecordCodec.successor(from));
        return new KeySlice(this, from, range.isOpen() ? null : range.end().toByteArray());
    }

    /** Returns a live view of all keys. */
    public KeySlice all() {
        return new KeySlice(this, new byte[0], null);
    }

    /** Adds a put, and returns its key-value with the create revision and the version. Writer only. */
    public synchronized KeyValue put(ByteString key, long main, int sub, ByteString value, long lease) {
        var indexKey = key.toByteArray();
        var existing = get(indexKey);
        long created = existing != null && existing.isLive() ? existing.createRevision : main;
        long version = existing == null ? 1 : existing.version + 1;
        var kv = KeyValue.newBuilder()
                .setKey(key)
                .setCreateRevision(created)
                .setModRevision(main)
                .setVersion(version)
                .setValue(value)
                .setLease(lease)
                .build();
        int liveBytes = key.size() + value.size();
        var change = new KeyChange(indexKey, main, sub, kv.getSerializedSize(), liveBytes, created, version, lease);
        append(change, existing);
        return kv;
    }

    /** Adds a stored change. A deletion whose put is compacted is skipped. Writer only. */
    public synchronized void add(KeyChange stored) {
        append(stored, get(stored.key()));
    }

    /** Adds the deletion of a live key. Writer only. */
    public synchronized void delete(byte[] key, long main, int sub) {
        append(new KeyChange(key, main, sub, 0, 0, 0, 0, 0), Objects.requireNonNull(get(key)));
    }

    private void append(KeyChange change, @Nullable KeyHistory existing) {
        var next = KeyHistory.with(change, existing);
        if (next == null) return;
        if (existing != null && existing.createRevision == next.createRevision) setHistory(change.key(), next);
        else setRoot(KeyNode.root(root.with(change.key(), next)));
    }

    /** Updates every key of the leaf that has this key, and packs the leaf once. */
    public synchronized void updateLeaf(byte[] key, KeyHistory.Update update) {
        setRoot(KeyNode.root(root().withLeafUpdated(key, update)));
    }

    /**
     * Removes the changes that a compaction at this revision makes unreachable from one leaf. Returns false if no leaf
     * has any.
     */
    public synchronized boolean compactNextLeaf(long revision) {
        var keys = all().ascendingCompactableAt(revision);
        if (!keys.next()) return false;
        updateLeaf(keys.key(), (key, history) -> history.compacted(revision));
        return true;
    }

    private void setHistory(byte[] key, KeyHistory history) {
        if (root.setHistory(key, history) != 0) setRoot(root);
    }
}
