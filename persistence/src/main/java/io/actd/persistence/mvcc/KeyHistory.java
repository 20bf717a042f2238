package io.actd.persistence.mvcc;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The changes of one key that are not compacted away, oldest first: where each is stored, not its value. Immutable to its
 * readers.
 *
 * <p>Example: put at 2, put at 5, deleted at 7, put at 9 (as sub revision 3) is the history {@code [2.0, 5.0, 7.0 t, 9.3]}, with
 * create revision 9 and version 1. At revision 6 it answers 5.0, at 8 the tombstone 7.0. Compacted at 6 it is {@code [5.0, 7.0 t,
 * 9.3]}, at 7 {@code [9.3]}. A history always begins with a put.
 */
abstract sealed class KeyHistory {
    /** Six numbers of at most ten bytes. */
    static final int MAX_PACKED_BYTES = 60;

    /** A key put once: most keys most of the time, so it is kept small. */
    private static final class Single extends KeyHistory {
        private final long main;
        private final long createRevision;
        private final long version;
        private final int sub;
        private final int recordBytes;

        Single(long main, int sub, int recordBytes, long createRevision, long version) {
            this.main = main;
            this.sub = sub;
            this.recordBytes = recordBytes;
            this.createRevision = createRevision;
            this.version = version;
        }

        @Override
        int size() {
            return 1;
        }

        @Override
        int find(long revision) {
            return main <= revision ? 0 : -1;
        }

        @Override
        long main(int position) {
            return main;
        }

        @Override
        int sub(int position) {
            return sub;
        }

        @Override
        int recordBytes(int position) {
            return recordBytes;
        }

        @Override
        boolean isTombstone(int position) {
            return false;
        }

        @Override
        long createRevision() {
            return createRevision;
        }

        @Override
        long version() {
            return version;
        }

        @Override
        KeyHistory append(long newMain, long word, long newCreateRevision, long newVersion) {
            long[] changes = {main, putWord(sub, recordBytes), newMain, word};
            return new Many(Many.NO_CHUNKS, changes, 0, 2, newCreateRevision, newVersion);
        }

        @Override
        KeyHistory suffixFrom(int first) {
            return this;
        }

        @Override
        long heapBytes() {
            return 48;
        }
    }

    /**
     * Any history. The arrays are shared with later histories of the key: the one writer adds behind {@code size}, where
     * no reader of this object looks.
     */
    private static final class Many extends KeyHistory {
        /** Changes in one array. A long history is never copied as a whole, which would double its memory for a moment. */
        private static final int CHUNK = 1024;

        private static final long[][] NO_CHUNKS = {};

        /** Full arrays with the changes before {@link #changes}. */
        private final long[][] chunks;
        /** Changes at the start of the first chunk that are compacted. */
        private final int skipped;
        // Main at 2i; at 2i + 1 the row's bytes in the upper half, sub * 2, plus 1 for a tombstone, in the lower.
        private final long[] changes;
        private final long createRevision;
        private final long version;
        private final int size;

        Many(long[][] chunks, long[] changes, int skipped, int size, long createRevision, long version) {
            this.chunks = chunks;
            this.skipped = skipped;
            this.changes = changes;
            this.size = size;
            this.createRevision = createRevision;
            this.version = version;
        }

        @Override
        int size() {
            return size;
        }

        @Override
        int find(long revision) {
            if (main(size - 1) <= revision) return size - 1;
            int low = 0;
            int high = size - 1;
            while (low < high) {
                int middle = (low + high) >>> 1;
                if (main(middle) <= revision) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low - 1;
        }

        private long word(int position, int word) {
            int chunk = (position + skipped) / CHUNK;
            return (chunk < chunks.length ? chunks[chunk] : changes)[(position + skipped) % CHUNK * 2 + word];
        }

        /** The position of a change in {@link #changes}; negative if it is in a chunk. */
        private int inChanges(int position) {
            return position + skipped - chunks.length * CHUNK;
        }

        @Override
        long main(int position) {
            return word(position, 0);
        }

        @Override
        int sub(int position) {
            return (int) word(position, 1) >>> 1;
        }

        @Override
        int recordBytes(int position) {
            return (int) (word(position, 1) >>> 32);
        }

        @Override
        boolean isTombstone(int position) {
            return (word(position, 1) & 1) != 0;
        }

        @Override
        long createRevision() {
            return createRevision;
        }

        @Override
        long version() {
            return version;
        }

        @Override
        KeyHistory append(long newMain, long word, long newCreateRevision, long newVersion) {
            var full = chunks;
            var target = changes;
            int position = inChanges(size);
            if (position == CHUNK) {
                full = Arrays.copyOf(chunks, chunks.length + 1);
                full[chunks.length] = changes;
                target = new long[2];
                position = 0;
            } else if (2 * position == changes.length) {
                // Deletes are accepted when memory is full, so they reserve no room for later changes.
                target = Arrays.copyOf(changes, 2 * (newVersion == 0 ? position + 1 : Math.min(2 * position, CHUNK)));
            }
            target[2 * position] = newMain;
            target[2 * position + 1] = word;
            return new Many(full, target, skipped, size + 1, newCreateRevision, newVersion);
        }

        @Override
        KeyHistory suffixFrom(int first) {
            if (first == size - 1 && !isTombstone(first)) {
                return new Single(main(first), sub(first), recordBytes(first), createRevision, version);
            }
            int position = inChanges(first);
            // Never the same array: the writer may be adding to it.
            var rest = Arrays.copyOfRange(changes, 2 * Math.max(0, position), 2 * inChanges(size));
            if (position >= 0) return new Many(NO_CHUNKS, rest, 0, size - first, createRevision, version);
            var full = Arrays.copyOfRange(chunks, (first + skipped) / CHUNK, chunks.length);
            return new Many(full, rest, (first + skipped) % CHUNK, size - first, createRevision, version);
        }

        @Override
        long heapBytes() {
            return 64 + Long.BYTES * (changes.length + 2L * CHUNK * chunks.length);
        }
    }

    /** An estimate of the heap that it takes unless it is packed, in bytes. */
    abstract long heapBytes();

    abstract int size();

    /** Position of the newest change at or below {@code revision}, -1 if there is none. */
    abstract int find(long revision);

    abstract long main(int position);

    abstract int sub(int position);

    /** Length of the stored pair, 0 for a tombstone: a reader knows how long its answer is before it reads a row. */
    abstract int recordBytes(int position);

    abstract boolean isTombstone(int position);

    /** That of the newest pair; 0 if the newest change is a tombstone. */
    abstract long createRevision();

    /** That of the newest pair; 0 if the newest change is a tombstone. */
    abstract long version();

    abstract KeyHistory append(long newMain, long word, long newCreateRevision, long newVersion);

    abstract KeyHistory suffixFrom(int first);

    private static long putWord(int sub, int recordBytes) {
        return (long) recordBytes << 32 | (long) sub << 1;
    }

    private static long tombstoneWord(int sub) {
        return (long) sub << 1 | 1;
    }

    static KeyHistory loaded(long main, int sub, int recordBytes, long createRevision, long version) {
        return new Single(main, sub, recordBytes, createRevision, version);
    }

    /** @param baseBytes as in {@link KeyValueDecoder#recordBytes} */
    static KeyHistory created(long main, int sub, int baseBytes) {
        return new Single(main, sub, KeyValueDecoder.recordBytes(baseBytes, main, 1), main, 1);
    }

    /** @param baseBytes as in {@link KeyValueDecoder#recordBytes} */
    final KeyHistory put(long main, int sub, int baseBytes) {
        long created = isLive() ? createRevision() : main;
        long newVersion = version() + 1;
        return append(
                main, putWord(sub, KeyValueDecoder.recordBytes(baseBytes, created, newVersion)), created, newVersion);
    }

    /** A put whose pair is known: what was before it may be compacted away. */
    final KeyHistory putLoaded(long main, int sub, int recordBytes, long createRevision, long version) {
        return append(main, putWord(sub, recordBytes), createRevision, version);
    }

    final KeyHistory deleted(long main, int sub) {
        return append(main, tombstoneWord(sub), 0, 0);
    }

    /** True if the history is a single put, deleted or not. So a delete never unpacks a history. */
    final boolean isPackable() {
        return size() == (isLive() ? 1 : 2);
    }

    /** Writes a history that {@link #isPackable} as numbers of variable length. */
    final void pack(ByteBuffer out) {
        putVarint(out, main(0));
        putVarint(out, sub(0));
        putVarint(out, recordBytes(0));
        putVarint(out, version());
        putVarint(out, isLive() ? main(0) - createRevision() : main(1) - main(0));
        if (!isLive()) putVarint(out, sub(1));
    }

    static KeyHistory unpack(ByteBuffer in) {
        long main = readVarint(in);
        int sub = (int) readVarint(in);
        int recordBytes = (int) readVarint(in);
        long version = readVarint(in);
        long distance = readVarint(in);
        var put = new Single(main, sub, recordBytes, main - distance, version);
        return version > 0 ? put : put.deleted(main + distance, (int) readVarint(in));
    }

    static void putVarint(ByteBuffer out, long readVarint) {
        long rest = readVarint;
        for (; rest >>> 7 != 0; rest >>>= 7) out.put((byte) (rest | 0x80));
        out.put((byte) rest);
    }

    static long readVarint(ByteBuffer in) {
        long readVarint = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = in.get();
            readVarint |= (next & 0x7fL) << shift;
            if (next >= 0) return readVarint;
        }
    }

    /** True if the newest change is a pair. */
    final boolean isLive() {
        return version() > 0;
    }

    /** True if the key had a pair at {@code revision}. */
    final boolean isLiveAt(long revision) {
        int position = find(revision);
        return position >= 0 && !isTombstone(position);
    }

    /** True if this change is the newest one at or below {@code revision}. */
    final boolean isNewestAt(long revision, long main, int sub) {
        int position = find(revision);
        return position >= 0 && main(position) == main && sub(position) == sub;
    }

    /**
     * The history after a compaction (spec FM-67): this object if all of it stays, null if nothing does. A tombstone at exactly that
     * revision keeps its row for watches, which then do not use the index. Otherwise "delete, then compact" would free no memory.
     */
    final @Nullable KeyHistory compacted(long revision) {
        int newest = find(revision);
        if (newest < 0) return this;
        int first = isTombstone(newest) ? newest + 1 : newest;
        if (first == size()) return null;
        return first == 0 ? this : suffixFrom(first);
    }
}
