package io.actd.mvcc;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Every key with its history, on the heap: about 30 to 50 bytes for a key that is put once and begins like its neighbours.
 *
 * <p>Readers take no lock. The writer and a compaction take turns, a key at a time.
 */
final class KeyIndex {
    private volatile KeyNode root;

    KeyIndex(KeyNode root) {
        this.root = root;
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

    /** The keys of a range, as they are now. */
    KeySlice slice(KeyRange range) {
        var from = range.key().toByteArray();
        if (range.isSingle()) return new KeySlice(root, from, Arrays.copyOf(from, from.length + 1));
        return new KeySlice(root, from, range.isOpen() ? null : range.end().toByteArray());
    }

    KeySlice all() {
        return new KeySlice(root, new byte[0], null);
    }

    /**
     * Adds a put; the array is kept if the key is new. Writer only.
     *
     * @param otherBytes as in {@link Pairs#rowBytes}
     */
    KeyHistory put(byte[] key, long main, int sub, int otherBytes) {
        return change(
                key,
                known -> known == null ? KeyHistory.created(main, sub, otherBytes) : known.put(main, sub, otherBytes));
    }

    /** Adds the deletion of a live key. Writer only. */
    void delete(byte[] key, long main, int sub) {
        change(key, known -> Objects.requireNonNull(known).deleted(main, sub));
    }

    /** Replaces the history of a key, null if it is new, and returns the next one. Writer only. */
    synchronized KeyHistory change(byte[] key, Function<@Nullable KeyHistory, KeyHistory> change) {
        var leaf = root.leafOf(key);
        int at = leaf.search(key);
        var known = at < 0 ? null : leaf.history(at);
        var next = change.apply(known);
        if (known != null && known.createRevision() == next.createRevision()) leaf.setHistory(at, next);
        else root = KeyNode.root(root.with(key, next));
        return next;
    }

    /** Forgets what a compaction removes of one key. */
    synchronized void compact(byte[] key, long revision) {
        var leaf = root.leafOf(key);
        int at = leaf.search(key);
        if (at < 0) return;
        var known = leaf.history(at);
        var left = known.compacted(revision);
        if (left == null) root = KeyNode.root(root.without(key));
        else if (left != known) leaf.setHistory(at, left);
    }

    boolean anyLiveAt(long revision) {
        return all().count(revision) > 0;
    }
}
