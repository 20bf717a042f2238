package io.actd.persistence.mvcc.index;

import io.actd.persistence.backend.RecordCodec;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a leaf with their histories, in ascending order. Most are packed into one array: that takes a fraction of
 * the memory, and the garbage collector has a few objects to visit for a leaf instead of two for each key.
 *
 * <pre>
 *   packed = prefix entry*                      the prefix that all keys share
 *   entry  = historyBytes:u8 history suffix     no history unless it {@link KeyHistory#isPackable};
 *                                               no suffix for a long key
 * </pre>
 *
 * Only {@link #setHistory} changes this object. It keeps the history unpacked, so that overwriting a key does not copy
 * its leaf.
 */
final class LeafEntries {
    private static final byte[][] NO_KEYS = {};
    private static final KeyHistory[] NO_HISTORIES = {};
    static final LeafEntries EMPTY = new LeafEntries(new byte[0], 0, new char[0], NO_KEYS, NO_HISTORIES);

    /** Longer keys are never packed, so that every offset fits into 16 bits. */
    static final int MAX_PACKED_KEY_BYTES =
            Character.MAX_VALUE / (KeyNode.MAX_FANOUT + 1) - 1 - KeyHistory.MAX_PACKED_BYTES;

    /** This object, and the headers and padding of its first two arrays. */
    private static final int OBJECTS_BYTES = 72;

    private final byte[] packed;
    private final int prefixBytes;
    private final char[] offsets;
    /** Null where the key is packed; empty if all are. */
    private final byte[][] keys;
    /** Null where the packed history is current; empty if all are. */
    private volatile KeyHistory[] histories;

    private LeafEntries(byte[] packed, int prefixBytes, char[] offsets, byte[][] keys, KeyHistory[] histories) {
        this.packed = packed;
        this.prefixBytes = prefixBytes;
        this.offsets = offsets;
        this.keys = keys;
        this.histories = histories;
    }

    /** Packs the first {@code size} entries, at least one. The outer arrays are not retained. */
    static LeafEntries of(byte[][] keys, KeyHistory[] histories, int size) {
        int prefix = Math.min(RecordCodec.sharedBytes(keys[0], keys[size - 1]), MAX_PACKED_KEY_BYTES);
        int capacity = prefix;
        for (int at = 0; at < size; at++) capacity += maxEntryBytes(keys[at]);
        var out = ByteBuffer.allocate(capacity).put(keys[0], 0, prefix);
        var offsets = new char[size];
        var longKeys = NO_KEYS;
        var unpacked = NO_HISTORIES;
        for (int at = 0; at < size; at++) {
            offsets[at] = (char) out.position();
            write(out, keys[at], prefix, histories[at]);
            if (isLong(keys[at])) longKeys = with(longKeys, size, at, keys[at]);
            if (!histories[at].isPackable()) unpacked = with(unpacked, size, at, histories[at]);
        }
        return new LeafEntries(Arrays.copyOf(out.array(), out.position()), prefix, offsets, longKeys, unpacked);
    }

    private static boolean isLong(byte[] key) {
        return key.length > MAX_PACKED_KEY_BYTES;
    }

    private static int maxEntryBytes(byte[] key) {
        return 1 + KeyHistory.MAX_PACKED_BYTES + (isLong(key) ? 0 : key.length);
    }

    private static void write(ByteBuffer out, byte[] key, int prefixBytes, KeyHistory history) {
        int start = out.position();
        out.put((byte) 0);
        if (history.isPackable()) history.pack(out);
        out.put(start, (byte) (out.position() - start - 1));
        if (!isLong(key)) out.put(key, prefixBytes, key.length - prefixBytes);
    }

    /** Sets an element of a sparse array, which has length 0 until its first element is set. */
    private static <T> T[] with(T[] sparse, int size, int at, T element) {
        var all = sparse.length == 0 ? Arrays.copyOf(sparse, size) : sparse;
        all[at] = element;
        return all;
    }

    private static <T> @Nullable T element(T[] sparse, int at) {
        return sparse.length == 0 ? null : sparse[at];
    }

    int size() {
        return offsets.length;
    }

    /** An estimate of the heap that the entries take, in bytes. */
    long heapBytes() {
        long bytes = (long) OBJECTS_BYTES + packed.length + Character.BYTES * (long) size();
        for (var key : keys) bytes += KeyNode.heapBytes(key);
        for (var history : histories) bytes += Integer.BYTES + (history == null ? 0 : history.heapBytes());
        return bytes;
    }

    /** Returns a key. The array must not be modified. */
    byte[] key(int at) {
        var longKey = element(keys, at);
        if (longKey != null) return longKey;
        int length = start(at + 1) - suffixStart(at);
        var key = Arrays.copyOf(packed, prefixBytes + length);
        System.arraycopy(packed, suffixStart(at), key, prefixBytes, length);
        return key;
    }

    KeyHistory history(int at) {
        var history = element(histories, at);
        return history != null
                ? history
                : KeyHistory.unpack(ByteBuffer.wrap(packed).position(offsets[at] + 1));
    }

    /** Returns the growth of {@link #heapBytes}. */
    long setHistory(int at, KeyHistory history) {
        var present = histories;
        var before = element(present, at);
        histories = with(present, size(), at, history);
        long arrayBytes = present.length == 0 ? Integer.BYTES * (long) size() : 0;
        return arrayBytes + history.heapBytes() - (before == null ? 0 : before.heapBytes());
    }

    private int start(int at) {
        return at < size() ? offsets[at] : packed.length;
    }

    private int suffixStart(int at) {
        return offsets[at] + 1 + packed[offsets[at]];
    }

    private int comparePrefix(byte[] key) {
        return Arrays.compareUnsigned(packed, 0, prefixBytes, key, 0, Math.min(prefixBytes, key.length));
    }

    /** Like {@link Arrays#binarySearch}: returns the position of the key, or the complement of its insertion point. */
    int search(byte[] key) {
        int prefixOrder = comparePrefix(key);
        if (prefixOrder != 0) return prefixOrder > 0 ? ~0 : ~size();
        int low = 0;
        int high = size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            var longKey = element(keys, middle);
            int order = longKey != null
                    ? Arrays.compareUnsigned(longKey, key)
                    : Arrays.compareUnsigned(
                            packed, suffixStart(middle), start(middle + 1), key, prefixBytes, key.length);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle;
        }
        return ~low;
    }

    LeafEntries replaced(int at, byte[] key, KeyHistory history) {
        var longKey = element(keys, at);
        return spliced(at, at + 1, longKey != null ? longKey : key, history);
    }

    LeafEntries inserted(int at, byte[] key, KeyHistory history) {
        if (size() > 0 && comparePrefix(key) == 0) return spliced(at, at, key, history);
        var allKeys = new byte[size() + 1][];
        var allHistories = new KeyHistory[size() + 1];
        Arrays.setAll(allKeys, i -> i == at ? key : key(i < at ? i : i - 1));
        Arrays.setAll(allHistories, i -> i == at ? history : history(i < at ? i : i - 1));
        return of(allKeys, allHistories, size() + 1);
    }

    /** Returns a copy in which one entry replaces the entries in [from, to). Its key must have the common prefix. */
    private LeafEntries spliced(int from, int to, byte[] key, KeyHistory history) {
        var out = ByteBuffer.allocate(maxEntryBytes(key));
        write(out, key, prefixBytes, history);
        var copy = spliced(from, to, Arrays.copyOf(out.array(), out.position()));
        if (!history.isPackable()) copy.setHistory(from, history);
        if (!isLong(key)) return copy;
        return new LeafEntries(
                copy.packed, prefixBytes, copy.offsets, with(copy.keys, copy.size(), from, key), copy.histories);
    }

    /** Returns a copy in which an encoded entry replaces the entries in [from, to). */
    private LeafEntries spliced(int from, int to, byte[] entry) {
        int end = from + 1;
        var newOffsets = Arrays.copyOf(offsets, size() - to + end);
        newOffsets[from] = (char) start(from);
        int shift = start(from) + entry.length - start(to);
        for (int at = to; at < size(); at++) newOffsets[at - to + end] = (char) (offsets[at] + shift);
        return new LeafEntries(
                PackedKeyMap.spliced(packed, start(from), start(to), entry),
                prefixBytes,
                newOffsets,
                moved(keys, from, to, end),
                moved(histories, from, to, end));
    }

    /** Returns a copy in which the elements from {@code to} on start at {@code end}, with nulls in [from, end). */
    private static <T> T[] moved(T[] sparse, int from, int to, int end) {
        if (sparse.length == 0) return sparse;
        var copy = Arrays.copyOf(sparse, sparse.length - to + end);
        System.arraycopy(sparse, to, copy, end, sparse.length - to);
        Arrays.fill(copy, from, end, null);
        return copy;
    }

    /** Packs the entries in [from, to), at least one. */
    LeafEntries pack(int from, int to) {
        var someKeys = new byte[to - from][];
        var someHistories = new KeyHistory[to - from];
        Arrays.setAll(someKeys, i -> key(from + i));
        Arrays.setAll(someHistories, i -> history(from + i));
        return of(someKeys, someHistories, to - from);
    }
}
