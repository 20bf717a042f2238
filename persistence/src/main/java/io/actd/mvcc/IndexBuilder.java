package io.actd.mvcc;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link KeyIndex} that has no readers yet. It changes only leaves, in sorted batches, and puts the branches on top at the
 * end.
 */
final class IndexBuilder {
    private static final int BATCH_BYTES = 512 << 10;
    private static final int CHANGE_BYTES = 100;
    /** A leaf that gets so many changes of a batch is packed anew with all of them at once. */
    private static final int WORTH_MERGING = 16;

    /** A change of one key. */
    interface Change {
        byte[] key();

        /** @param known null if the key is new */
        KeyHistory apply(@Nullable KeyHistory known);
    }

    private static final class Leaf {
        LeafEntries entries = LeafEntries.EMPTY;
        /** The lower bound of the next leaf; null for the last leaf. */
        byte @Nullable [] end;

        boolean reaches(byte[] key) {
            return end == null || Arrays.compareUnsigned(key, end) < 0;
        }
    }

    /** By the lower bounds of their keys. */
    private final TreeMap<byte[], Leaf> leaves = new TreeMap<>(Arrays::compareUnsigned);

    private final List<Change> batch = new ArrayList<>();
    private int batchBytes;

    IndexBuilder() {
        leaves.put(new byte[0], new Leaf());
    }

    /** The changes of each key must come in their order. */
    void add(Change change) {
        batch.add(change);
        batchBytes += CHANGE_BYTES + change.key().length;
        if (batchBytes >= BATCH_BYTES) applyBatch();
    }

    KeyIndex build() {
        applyBatch();
        return new KeyIndex(
                KeyNode.over(leaves.values().stream().map(leaf -> leaf.entries).toList()));
    }

    private void applyBatch() {
        batch.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key())); // stable
        for (int from = 0; from < batch.size(); ) {
            var leaf = leaves.floorEntry(batch.get(from).key()).getValue();
            int to = from + 1;
            while (to < batch.size() && leaf.reaches(batch.get(to).key())) to++;
            if (to - from < WORTH_MERGING) {
                while (from < to && applyInPlace(leaf, batch.get(from))) from++;
            }
            if (from < to) merge(leaf, batch.subList(from, to));
            from = to;
        }
        batch.clear();
        batchBytes = 0;
    }

    /** False if the leaf has no room for the key. */
    private static boolean applyInPlace(Leaf leaf, Change change) {
        var entries = leaf.entries;
        int at = entries.search(change.key());
        if (at >= 0) entries.setHistory(at, change.apply(entries.history(at)));
        else if (entries.size() < KeyNode.MOST) leaf.entries = entries.inserted(~at, change.key(), change.apply(null));
        else return false;
        return true;
    }

    private void merge(Leaf leaf, List<Change> changes) {
        var old = leaf.entries;
        var keys = new byte[old.size() + changes.size()][];
        var histories = new KeyHistory[keys.length];
        int size = 0;
        int taken = 0;
        for (var change : changes) {
            for (; taken < old.size() && Arrays.compareUnsigned(old.key(taken), change.key()) <= 0; taken++) {
                keys[size] = old.key(taken);
                histories[size++] = old.history(taken);
            }
            if (size == 0 || !Arrays.equals(keys[size - 1], change.key())) keys[size++] = change.key();
            histories[size - 1] = change.apply(histories[size - 1]);
        }
        for (; taken < old.size(); taken++) {
            keys[size] = old.key(taken);
            histories[size++] = old.history(taken);
        }
        spread(leaf, LeafEntries.loose(keys, histories), size);
    }

    /** Spreads the entries evenly over this leaf and as few new ones as possible. */
    private void spread(Leaf leaf, LeafEntries entries, int size) {
        int to = size;
        for (int parts = Math.ceilDiv(size, KeyNode.MOST); parts > 1; parts--) {
            int from = to - to / parts;
            var next = new Leaf();
            next.entries = entries.pack(from, to);
            next.end = leaf.end;
            leaf.end = entries.key(from);
            leaves.put(leaf.end, next);
            to = from;
        }
        leaf.entries = entries.pack(0, to);
    }
}
