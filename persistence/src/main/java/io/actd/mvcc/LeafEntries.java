package io.actd.mvcc;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The keys of a leaf with their histories, in ascending order. Most are packed into one array: that takes a third of the memory, and
 * the garbage collector has a few objects to visit for a leaf instead of two for each key.
 *
 * <pre>
 *   packed = prefix entry*                      the prefix that all packed keys share
 *   entry  = length:u16 suffix history?         a history only if it is a single put ({@link KeyHistory#pack})
 * </pre>
 *
 * New keys and changed histories are objects of their own until there are enough of them to pack the leaf anew. Only
 * {@link #setHistory} changes this object.
 */
final class LeafEntries {
    static final LeafEntries EMPTY = new LeafEntries(new byte[0], 0, new char[0], new byte[0][], new KeyHistory[0]);

    /** Longer keys are never packed, so that every offset fits into 16 bits. */
    static final int MOST_KEY_BYTES =
            Character.MAX_VALUE / (KeyNode.MOST + 1) - Character.BYTES - KeyHistory.MOST_PACKED_BYTES;

    private static final int WORTH_PACKING = 16;

    private final byte[] packed;
    private final int prefixBytes;
    private final char[] offsets;
    /** Null where the key is packed. */
    private final byte[][] keys;
    /** Null where the packed history is the present one. */
    private final KeyHistory[] histories;

    private LeafEntries(byte[] packed, int prefixBytes, char[] offsets, byte[][] keys, KeyHistory[] histories) {
        this.packed = packed;
        this.prefixBytes = prefixBytes;
        this.offsets = offsets;
        this.keys = keys;
        this.histories = histories;
    }

    /** The first entries of these arrays, at least one. The arrays are not kept. */
    static LeafEntries of(byte[][] keys, KeyHistory[] histories, int size) {
        return new LeafEntries(EMPTY.packed, 0, new char[size], keys, histories).pack(0, size);
    }

    int size() {
        return offsets.length;
    }

    /** Not to be modified. */
    byte[] key(int at) {
        if (keys[at] != null) return keys[at];
        int length = suffixEnd(at) - suffixStart(at);
        var key = Arrays.copyOf(packed, prefixBytes + length);
        System.arraycopy(packed, suffixStart(at), key, prefixBytes, length);
        return key;
    }

    KeyHistory history(int at) {
        var history = histories[at];
        return history != null
                ? history
                : KeyHistory.unpack(ByteBuffer.wrap(packed).position(suffixEnd(at)));
    }

    void setHistory(int at, KeyHistory history) {
        histories[at] = history;
    }

    private int suffixStart(int at) {
        return offsets[at] + Character.BYTES;
    }

    private int suffixEnd(int at) {
        return suffixStart(at) + (packed[offsets[at]] << 8 | (packed[offsets[at] + 1] & 0xff));
    }

    /** As {@link Arrays#binarySearch}: the place of the key, or the complement of the place where it belongs. */
    int search(byte[] key) {
        int prefixOrder = Arrays.compareUnsigned(packed, 0, prefixBytes, key, 0, Math.min(prefixBytes, key.length));
        int low = 0;
        int high = size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order;
            if (keys[middle] != null) order = Arrays.compareUnsigned(keys[middle], key);
            else if (prefixOrder != 0) order = prefixOrder;
            else
                order = Arrays.compareUnsigned(
                        packed, suffixStart(middle), suffixEnd(middle), key, prefixBytes, key.length);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle;
        }
        return ~low;
    }

    LeafEntries replaced(int at, KeyHistory history) {
        var newHistories = histories.clone();
        newHistories[at] = history;
        return new LeafEntries(packed, prefixBytes, offsets, keys, newHistories);
    }

    LeafEntries inserted(int at, byte[] key, KeyHistory history) {
        var more = moved(at, at + 1);
        more.keys[at] = key;
        more.histories[at] = history;
        // A leaf that grows at its end is packed when it is split.
        return at == size() ? more : more.tidy();
    }

    LeafEntries removed(int at) {
        var fewer = moved(at + 1, at);
        // The bytes of removed keys are given back each time the leaf has halved.
        return Integer.bitCount(fewer.size()) == 1 ? fewer.pack(0, fewer.size()) : fewer;
    }

    /** A copy in which the entries from one place on begin at another. */
    private LeafEntries moved(int from, int to) {
        int size = size() + to - from;
        var copy = new LeafEntries(
                packed,
                prefixBytes,
                Arrays.copyOf(offsets, size),
                Arrays.copyOf(keys, size),
                Arrays.copyOf(histories, size));
        System.arraycopy(offsets, from, copy.offsets, to, size - to);
        System.arraycopy(keys, from, copy.keys, to, size - to);
        System.arraycopy(histories, from, copy.histories, to, size - to);
        return copy;
    }

    /** The same entries, packed anew if that is worth it. */
    LeafEntries tidy() {
        int loose = 0;
        for (int at = 0; at < size(); at++) {
            if (keys[at] != null
                    ? keys[at].length <= MOST_KEY_BYTES
                    : histories[at] != null && histories[at].isPackable()) loose++;
        }
        return loose < WORTH_PACKING ? this : pack(0, size());
    }

    /** Some of the entries, at least one. */
    LeafEntries pack(int from, int to) {
        int size = to - from;
        var all = new byte[size][];
        int room = MOST_KEY_BYTES;
        for (int i = 0; i < size; i++) {
            all[i] = key(from + i);
            room += Character.BYTES + Math.min(all[i].length, MOST_KEY_BYTES) + KeyHistory.MOST_PACKED_BYTES;
        }
        int prefix = Math.clamp(Arrays.mismatch(all[0], all[size - 1]), 0, MOST_KEY_BYTES);
        var out = ByteBuffer.allocate(room).put(all[0], 0, prefix);
        var newOffsets = new char[size];
        var newKeys = new byte[size][];
        var newHistories = new KeyHistory[size];
        for (int i = 0; i < size; i++) {
            var key = all[i];
            var history = history(from + i);
            boolean packs = key.length <= MOST_KEY_BYTES;
            newOffsets[i] = (char) out.position();
            if (packs) out.putChar((char) (key.length - prefix)).put(key, prefix, key.length - prefix);
            else newKeys[i] = key;
            if (packs && history.isPackable()) history.pack(out);
            else newHistories[i] = history;
        }
        return new LeafEntries(Arrays.copyOf(out.array(), out.position()), prefix, newOffsets, newKeys, newHistories);
    }
}
