package io.actd.persistence.mvcc;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Every key with its history, on the heap: about 15 to 25 bytes for a key that is put once and begins like its neighbours.
 *
 * <p>Readers take no lock. The writer and a compaction take turns, a key at a time.
 */
final class KeyIndex {
    /** About what a tombstone adds to a packed history. */
    private static final int TOMBSTONE_BYTES = 5;

    private volatile KeyNode root;
    private volatile long heapBytes;

    KeyIndex(KeyNode root) {
        setRoot(root);
    }

    private void setRoot(KeyNode next) {
        root = next;
        heapBytes = next.heapBytes + (long) TOMBSTONE_BYTES * next.live;
    }

    KeyNode root() {
        return root;
    }

    /** An estimate of the heap that the index takes, in bytes, with room for deleting every key. */
    long heapBytes() {
        return heapBytes;
    }

    /** Keys that have a pair now. */
    long liveKeys() {
        return root.live;
    }

    @Nullable
    KeyHistory get(byte[] key) {
        var leaf = root.leafOf(key);
        int at = leaf.search(key);
        return at < 0 ? null : leaf.history(at);
    }

    /** The keys of a range. */
    KeySlice slice(KeyRange range) {
        var from = range.key().toByteArray();
        if (range.isSingle()) return new KeySlice(this, from, Arrays.copyOf(from, from.length + 1));
        return new KeySlice(this, from, range.isOpen() ? null : range.end().toByteArray());
    }

    KeySlice all() {
        return new KeySlice(this, new byte[0], null);
    }

    /**
     * Adds a put; the array is kept if the key is new. Writer only.
     *
     * @param baseBytes as in {@link KeyValueDecoder#recordBytes}
     */
    KeyHistory put(byte[] key, long main, int sub, int baseBytes) {
        return change(
                key,
                existing -> existing == null
                        ? KeyHistory.created(main, sub, baseBytes)
                        : existing.put(main, sub, baseBytes));
    }

    /** Adds the deletion of a live key. Writer only. */
    void delete(byte[] key, long main, int sub) {
        change(key, existing -> Objects.requireNonNull(existing).deleted(main, sub));
    }

    /** Replaces the history of a key, null if it is new, and returns the next one. Writer only. */
    synchronized KeyHistory change(byte[] key, Function<@Nullable KeyHistory, KeyHistory> change) {
        var existing = get(key);
        var next = change.apply(existing);
        if (existing != null && existing.createRevision() == next.createRevision()) setHistory(key, next);
        else setRoot(KeyNode.root(root.with(key, next)));
        return next;
    }

    /** Forgets what a compaction removes of one key. */
    synchronized void compact(byte[] key, long revision) {
        var existing = get(key);
        if (existing == null) return;
        var left = existing.compacted(revision);
        if (left == null) setRoot(KeyNode.root(root.without(key)));
        else if (left != existing) setHistory(key, left);
    }

    private void setHistory(byte[] key, KeyHistory history) {
        if (root.setHistory(key, history) != 0) setRoot(root);
    }

    boolean anyLiveAt(long revision) {
        return all().count(revision) > 0;
    }
}
