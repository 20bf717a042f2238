package io.actd.persistence.mvcc.index;

import static io.actd.persistence.backend.Varints.putVarint;
import static io.actd.persistence.backend.Varints.readVarint;

import io.actd.persistence.backend.RecordCodec;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map from keys to non-zero numbers that needs about 7 bytes for an entry whose key and value resemble those
 * of its neighbours. Keys are ordered as unsigned bytes. Thread-safe.
 */
public final class PackedKeyMap {
    /*
     * Entries are packed into small blocks. Each block has a base key, which is not greater than any of its keys, and a
     * base value. An entry is encoded relative to them and not to the entry before it, so an update replaces one
     * entry's bytes only.
     *
     *   block = baseValue:u64 entry*
     *   entry = sharedBytes:varint suffixBytes:varint suffix (value ^ baseValue):varint
     */
    private static final int MAX_BLOCK_BYTES = 512;
    private static final int MAX_VARINTS_BYTES = 20;

    /** The tree's entry, and the headers and padding of two arrays. */
    private static final int BLOCK_OVERHEAD_BYTES = 80;

    private static final byte[] LOWEST = {};

    private final TreeMap<byte[], byte[]> blocks = new TreeMap<>(Arrays::compareUnsigned);
    private volatile long size;
    private volatile long heapBytes;

    // The position of the last update. Keys often arrive in ascending order, so the next search starts there.
    private byte[] lastBlock = LOWEST;
    private byte[] lastKey = LOWEST;
    private int lastStart;

    /** Returns the number of entries. */
    public long size() {
        return size;
    }

    /** Estimates the heap that the entries take, in bytes. */
    public long heapBytes() {
        return heapBytes;
    }

    /**
     * Sets the value of a key, or removes the key if the value is 0. Returns the previous value, 0 if there was none.
     * The array must not be modified afterwards.
     */
    @SuppressWarnings("ReferenceEquality")
    public synchronized long put(byte[] key, long value) {
        var block = blocks.floorEntry(key);
        if (block == null) block = Map.entry(LOWEST, emptyBlock(value));
        var cursor = new Cursor(block);
        if (cursor.block == lastBlock && Arrays.compareUnsigned(key, lastKey) >= 0) cursor.end = lastStart;
        boolean found = cursor.seek(key);
        long previous = found ? cursor.value : 0;
        if (value == previous) return previous;
        var entry = value == 0 ? LOWEST : encode(cursor.base, key, value ^ cursor.baseValue);
        var changed = spliced(block.getValue(), cursor.start, found ? cursor.end : cursor.start, entry);
        if (changed.length > MAX_BLOCK_BYTES) split(cursor.base, changed);
        else store(cursor.base, changed);
        lastBlock = changed;
        lastKey = key;
        lastStart = cursor.start;
        long before = size;
        size = before + (found ? 0 : 1) - (value == 0 ? 1 : 0);
        return previous;
    }

    /** Returns the value of a key, 0 if it has none. */
    public synchronized long get(byte[] key) {
        var block = blocks.floorEntry(key);
        if (block == null) return 0;
        var cursor = new Cursor(block);
        return cursor.seek(key) ? cursor.value : 0;
    }

    /** Returns the smallest key that is not less than {@code key}, or null if there is none. */
    public synchronized byte @Nullable [] ceilingKey(byte[] key) {
        var block = blocks.floorEntry(key);
        if (block != null) {
            var cursor = new Cursor(block);
            if (cursor.seek(key) || cursor.start < block.getValue().length) return cursor.key();
        }
        block = blocks.higherEntry(key);
        if (block == null) return null;
        var cursor = new Cursor(block);
        cursor.next();
        return cursor.key();
    }

    /**
     * Counts the keys that start with a prefix, without decoding them, and stops once it has reached {@code limit}. The
     * count includes the other keys of the first and the last block, so it may be a few hundred too high.
     */
    public synchronized int estimateCount(byte[] prefix, int limit) {
        int count = 0;
        for (var block : blocks.tailMap(Objects.requireNonNullElse(blocks.floorKey(prefix), prefix))
                .entrySet()) {
            if (count >= limit || (count > 0 && RecordCodec.sharedBytes(prefix, block.getKey()) < prefix.length)) break;
            for (var cursor = new Cursor(block); cursor.next(); ) count++;
        }
        return count;
    }

    /** Removes all entries and passes them to {@code action} in key order, freeing their memory as it goes. */
    public synchronized void drain(ObjLongConsumer<byte[]> action) {
        for (var block = blocks.firstEntry(); block != null; block = blocks.firstEntry()) {
            store(block.getKey(), LOWEST);
            for (var cursor = new Cursor(block); cursor.next(); ) action.accept(cursor.key(), cursor.value);
        }
        size = 0;
    }

    /** Replaces an oversized block with half-full ones, each based on its first entry. */
    private void split(byte[] base, byte[] block) {
        store(base, LOWEST);
        var partBase = LOWEST;
        var part = LOWEST;
        long partValue = 0;
        for (var cursor = new Cursor(Map.entry(base, block)); cursor.next(); ) {
            var key = cursor.key();
            var entry = encode(partBase, key, cursor.value ^ partValue);
            if (part.length == 0 || part.length + entry.length > MAX_BLOCK_BYTES * 3 / 4) {
                if (part.length > 0) store(partBase, part);
                partBase = key;
                partValue = cursor.value;
                part = emptyBlock(partValue);
                entry = encode(key, key, 0);
            }
            part = spliced(part, part.length, part.length, entry);
        }
        store(partBase, part);
    }

    /** Stores a block, or removes it if it has no entries. */
    private void store(byte[] base, byte[] block) {
        boolean empty = block.length <= Long.BYTES;
        var previous = empty ? blocks.remove(base) : blocks.put(base, block);
        long before = heapBytes;
        heapBytes = before + (empty ? 0 : heapBytes(base, block)) - (previous == null ? 0 : heapBytes(base, previous));
    }

    private static long heapBytes(byte[] base, byte[] block) {
        return (long) BLOCK_OVERHEAD_BYTES + base.length + block.length;
    }

    private static byte[] emptyBlock(long baseValue) {
        return ByteBuffer.allocate(Long.BYTES).putLong(baseValue).array();
    }

    private static byte[] encode(byte[] base, byte[] key, long value) {
        int shared = RecordCodec.sharedBytes(base, key);
        var out = ByteBuffer.allocate(MAX_VARINTS_BYTES + key.length - shared);
        putVarint(out, shared);
        putVarint(out, key.length - shared);
        putVarint(out.put(key, shared, key.length - shared), value);
        return Arrays.copyOf(out.array(), out.position());
    }

    /**
     * A copy of {@code bytes} with {@code replacement} instead of the bytes from {@code from} to {@code to}, exclusive.
     */
    static byte[] spliced(byte[] bytes, int from, int to, byte[] replacement) {
        var copy = Arrays.copyOf(bytes, bytes.length - (to - from) + replacement.length);
        System.arraycopy(replacement, 0, copy, from, replacement.length);
        System.arraycopy(bytes, to, copy, from + replacement.length, bytes.length - to);
        return copy;
    }

    /** Decodes the entries of one block. */
    private static final class Cursor {
        final byte[] base;
        final long baseValue;
        final byte[] block;
        /** The offset after the current entry. */
        int end = Long.BYTES;
        /** Offset of the current entry; the block's length after the last one. */
        int start;

        long value;
        private int shared;
        private int suffixStart;
        private int suffixEnd;

        Cursor(Map.Entry<byte[], byte[]> block) {
            this.base = block.getKey();
            this.block = block.getValue();
            this.baseValue = ByteBuffer.wrap(this.block).getLong();
        }

        boolean next() {
            start = end;
            if (end == block.length) return false;
            shared = (int) readVarint();
            int suffixBytes = (int) readVarint();
            suffixStart = end;
            suffixEnd = suffixStart + suffixBytes;
            end = suffixEnd;
            value = readVarint() ^ baseValue;
            return true;
        }

        private long readVarint() {
            byte next = block[end++];
            long varint = next & 0x7f;
            for (int shift = 7; next < 0; shift += 7) {
                next = block[end++];
                varint |= (next & 0x7fL) << shift;
            }
            return varint;
        }

        /** Moves to the first entry that is not less than {@code key}; true if it is that key. */
        boolean seek(byte[] key) {
            int keyShared = RecordCodec.sharedBytes(base, key);
            while (next()) {
                // Of two keys that are not less than the base, the one that differs from it earlier is greater.
                int order = shared != keyShared
                        ? keyShared - shared
                        : Arrays.compareUnsigned(block, suffixStart, suffixEnd, key, shared, key.length);
                if (order >= 0) return order == 0;
            }
            return false;
        }

        byte[] key() {
            var key = Arrays.copyOf(base, shared + suffixEnd - suffixStart);
            System.arraycopy(block, suffixStart, key, shared, suffixEnd - suffixStart);
            return key;
        }
    }
}
