package io.actd.persistence.backend;

import static io.actd.persistence.backend.Varints.putVarint;
import static io.actd.persistence.backend.Varints.readVarint;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Describes up to 64 consecutive records without their values. For each record it has the key, and the length, the
 * checksum and the location of the value. That takes about ten bytes for a revision. Immutable.
 */
public final class RecordBlock {
    /*
     * Each entry is encoded as the difference from the entry before it:
     *
     *   entry    = flags:u8 [shape] changedKeyBytes value [file:varint] [gap:varint]
     *   shape    = keyBytes:varint firstChangedByte:varint changedBytes:varint
     *   value    = valueBytes:varint crc:u32 [storedBytes:varint]
     *
     * The gap is the number of bytes between the previous value in the file and this one.
     */
    public static final int MAX_RECORDS = 64;

    private static final int HAS_SHAPE = 1;
    private static final int IS_INLINE = 2;
    private static final int HAS_FILE = 4;
    private static final int HAS_GAP = 8;
    private static final int IS_COMPRESSED = 16;
    private static final int MAX_ENTRY_BYTES = 1 + Integer.BYTES + 7 * Varints.MAX_BYTES;
    /** A block that is read from the values themselves ends after this many of their bytes. */
    private static final int MAX_READ_BYTES = 1 << 20;
    /** This object, the headers of its arrays, its checksum, and its entry in a tree. */
    private static final int OVERHEAD_BYTES = 160;

    private final byte[] firstKey;
    private final byte[] lastKey;
    private final byte[] packed;
    private final int size;
    /** Computed on first use, because most blocks are replaced before anything is hashed. */
    private volatile @Nullable Checksum checksum;

    /**
     * Packs the keys and pointers of records.
     *
     * @param records at least one, in ascending order
     */
    public RecordBlock(List<Map.Entry<byte[], BlobPointer>> records) {
        this.firstKey = records.getFirst().getKey();
        this.lastKey = records.getLast().getKey();
        this.size = records.size();
        int capacity = 0;
        for (var record : records) capacity += MAX_ENTRY_BYTES + record.getKey().length;
        var out = ByteBuffer.allocate(capacity);
        var previous = new Cursor(out, firstKey);
        for (var record : records) previous.write(record.getKey(), record.getValue());
        this.packed = Arrays.copyOf(out.array(), out.position());
    }

    /** Describes the first records of a cursor by reading them, and closes it. Returns null if it has none. */
    public static @Nullable RecordBlock read(Backend.Cursor cursor) {
        try (cursor) {
            var records = new ArrayList<Map.Entry<byte[], BlobPointer>>();
            for (long bytes = 0; records.size() < MAX_RECORDS && bytes < MAX_READ_BYTES && cursor.next(); ) {
                records.add(Map.entry(cursor.key(), BlobPointer.inline(cursor.value())));
                bytes += cursor.value().length;
            }
            return records.isEmpty() ? null : new RecordBlock(records);
        }
    }

    /** Returns the number of records, which is at least 1. */
    public int size() {
        return size;
    }

    /** Returns the smallest key. The array must not be modified. */
    public byte[] firstKey() {
        return firstKey;
    }

    /** Returns the greatest key. The array must not be modified. */
    public byte[] lastKey() {
        return lastKey;
    }

    /**
     * Appends the key and the value of each record, and returns their length in bytes. It takes constant time after the
     * first call.
     */
    public long appendTo(Checksum target) {
        var own = checksum;
        if (own == null) {
            own = new Checksum();
            for (var records = cursor(); records.next(); ) records.appendTo(own);
            checksum = own;
        }
        target.append(own.value(), own.length());
        return own.length();
    }

    /** Returns a cursor before the first record. */
    public Cursor cursor() {
        return new Cursor(ByteBuffer.wrap(packed), firstKey.clone());
    }

    /** Estimates the heap that this block uses, in bytes. */
    public long heapBytes() {
        return (long) OVERHEAD_BYTES + firstKey.length + lastKey.length + packed.length;
    }

    /** Returns the pointer of a record, or null if this block has no such record. */
    public @Nullable BlobPointer find(byte[] key) {
        // Each read of a value comes here, so the bytes that have not changed since the previous key are not compared
        // again.
        int shared = 0;
        for (var records = cursor(); records.next(); ) {
            var current = records.key;
            int end = Math.min(current.length, key.length);
            shared = Math.min(shared, records.firstChanged);
            while (shared < end && current[shared] == key[shared]) shared++;
            int order = shared < end ? Byte.compareUnsigned(current[shared], key[shared]) : current.length - key.length;
            if (order >= 0) return order == 0 ? records.pointer() : null;
        }
        return null;
    }

    /** Returns the keys and pointers in ascending order, in a new list. */
    public List<Map.Entry<byte[], BlobPointer>> records() {
        var all = new ArrayList<Map.Entry<byte[], BlobPointer>>(size);
        for (var records = cursor(); records.next(); ) all.add(Map.entry(records.key.clone(), records.pointer()));
        return all;
    }

    /** Returns the records with {@code from <= key < to}, or null if there are none. */
    public @Nullable RecordBlock slice(byte[] from, byte[] to) {
        if (Arrays.compareUnsigned(from, firstKey) <= 0 && Arrays.compareUnsigned(lastKey, to) < 0) return this;
        var records = records();
        records.removeIf(record ->
                Arrays.compareUnsigned(record.getKey(), from) < 0 || Arrays.compareUnsigned(record.getKey(), to) >= 0);
        return records.isEmpty() ? null : new RecordBlock(records);
    }

    /** Iterates over the records of a block. Not thread-safe. */
    public static final class Cursor {
        private final ByteBuffer buffer;
        private byte[] key;
        private int firstChanged;
        private int changedBytes;
        private int valueBytes;
        private int storedBytes;
        private int crc;
        private boolean inline;
        // The end of the last value that is in a file.
        private long file;
        private long endOffset;

        private Cursor(ByteBuffer buffer, byte[] key) {
            this.buffer = buffer;
            this.key = key;
        }

        private void write(byte[] nextKey, BlobPointer pointer) {
            int mismatch = Arrays.mismatch(key, nextKey);
            int from = mismatch < 0 ? nextKey.length : mismatch;
            int to = nextKey.length;
            while (nextKey.length == key.length && to > from && key[to - 1] == nextKey[to - 1]) to--;
            boolean sameShape = nextKey.length == key.length && from == firstChanged && to - from == changedBytes;
            int flags =
                    (sameShape ? 0 : HAS_SHAPE) | (pointer.isCompressed() ? IS_COMPRESSED : 0) | locationFlags(pointer);

            buffer.put((byte) flags);
            if ((flags & HAS_SHAPE) != 0) {
                putVarint(buffer, nextKey.length);
                putVarint(buffer, from);
                putVarint(buffer, to - from);
            }
            putVarint(buffer.put(nextKey, from, to - from), pointer.length());
            buffer.putInt(pointer.crc());
            if (pointer.isCompressed()) putVarint(buffer, pointer.storedBytes());
            writeLocation(flags, pointer);
            key = nextKey;
            firstChanged = from;
            changedBytes = to - from;
        }

        private void writeLocation(int flags, BlobPointer pointer) {
            if ((flags & HAS_FILE) != 0) {
                putVarint(buffer, pointer.file());
                file = pointer.file();
                endOffset = 0;
            }
            if ((flags & HAS_GAP) != 0) putVarint(buffer, pointer.offset() - endOffset);
            if (!pointer.isInline()) endOffset = (long) pointer.offset() + pointer.storedBytes();
        }

        /** Returns the flags that say where a value is, relative to the end of the last one. */
        private int locationFlags(BlobPointer pointer) {
            if (pointer.isInline()) return IS_INLINE;
            if (pointer.file() != file || pointer.offset() < endOffset) return HAS_FILE | HAS_GAP;
            return pointer.offset() > endOffset ? HAS_GAP : 0;
        }

        /** Advances to the next record; returns false if there is none. */
        public boolean next() {
            if (!buffer.hasRemaining()) return false;
            int flags = buffer.get();
            if ((flags & HAS_SHAPE) != 0) {
                int keyBytes = (int) readVarint(buffer);
                if (keyBytes != key.length) key = Arrays.copyOf(key, keyBytes);
                firstChanged = (int) readVarint(buffer);
                changedBytes = (int) readVarint(buffer);
            }
            if (changedBytes == 1) key[firstChanged] = buffer.get();
            else buffer.get(key, firstChanged, changedBytes);
            valueBytes = (int) readVarint(buffer);
            crc = buffer.getInt();
            storedBytes = (flags & IS_COMPRESSED) != 0 ? (int) readVarint(buffer) : valueBytes;
            inline = (flags & IS_INLINE) != 0;
            if ((flags & HAS_FILE) != 0) {
                file = readVarint(buffer);
                endOffset = 0;
            }
            if ((flags & HAS_GAP) != 0) endOffset += readVarint(buffer);
            if (!inline) endOffset += storedBytes;
            return true;
        }

        /** Returns the key of the current record. The cursor changes this array when it advances. */
        public byte[] key() {
            return key;
        }

        /** Returns the length of the current record's value. */
        public int valueBytes() {
            return valueBytes;
        }

        /** Appends the key and the value of the current record. */
        public void appendTo(Checksum target) {
            target.append(key);
            target.append(crc, valueBytes);
        }

        /** Returns the location of the current record's value. */
        public BlobPointer pointer() {
            return inline
                    ? new BlobPointer(BlobPointer.NO_FILE, 0, valueBytes, crc)
                    : new BlobPointer(file, (int) (endOffset - storedBytes), storedBytes, valueBytes, crc);
        }
    }
}
