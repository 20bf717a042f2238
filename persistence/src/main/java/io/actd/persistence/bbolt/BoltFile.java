package io.actd.persistence.bbolt;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bbolt file or an etcd snapshot without modifying or locking it. It shows the last transaction that was
 * committed when the file was opened. If another process writes the file, {@link #isUnchanged} reports whether that
 * state is still intact.
 *
 * <p>Every page is validated before use, and corruption throws a {@link CorruptBoltFileException} with the page number.
 * Memory use is constant, apart from one bit per page. Not thread-safe.
 */
public final class BoltFile implements Closeable {
    /** The range of possible page sizes (spec FM-54). */
    private static final int MIN_PAGE_BYTES = 1024;

    private static final int MAX_PAGE_BYTES = MIN_PAGE_BYTES << 14;

    private static final int BUCKET_HEADER_BYTES = 16;
    private static final int READ_AHEAD_BYTES = 64 << 10;

    /** No valid file is this deep, even with only two children per branch. */
    private static final int MAX_DEPTH = 64;

    /** Receives the records of a bucket. */
    @FunctionalInterface
    public interface RecordConsumer {
        void accept(byte[] key, byte[] value) throws IOException;
    }

    /** The bytes of a file. */
    public interface Input extends Closeable {
        long size() throws IOException;

        /** Reads some bytes at this position. Returns their number, or -1 at the end of the file. */
        int read(ByteBuffer into, long position) throws IOException;

        @Override
        default void close() throws IOException {}
    }

    private record ChannelInput(FileChannel channel) implements Input {
        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public int read(ByteBuffer into, long position) throws IOException {
            return channel.read(into, position);
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }

    /**
     * The B+ tree of a bucket.
     *
     * @param rootPage 0 for an inline bucket
     * @param inline the page embedded in the value, after the bucket header
     * @param parentPage the page that contains the bucket's element
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Tree(long rootPage, byte[] inline, long parentPage) {}

    private final Input file;
    private final MetaPage meta;
    /** The bytes read last. Pages still in use are slices of this buffer, so it is never reused. */
    private ByteBuffer readAhead = ByteBuffer.allocate(0);

    private long readAheadOffset;
    private final TreeMap<String, Tree> buckets = new TreeMap<>();

    private BoltFile(Input file) throws IOException {
        this.file = file;
        this.meta = latestMeta(file);
        long missing = sizeBytes() - file.size();
        if (missing > 0) {
            throw new CorruptBoltFileException(
                    file.size() / meta.pageBytes(),
                    "the file ends here, " + missing + " of " + sizeBytes() + " bytes are missing");
        }
        readBuckets();
    }

    /**
     * Opens a file and reads the names of its buckets.
     *
     * @throws CorruptBoltFileException if it is truncated, corrupt or not a bbolt file
     */
    public static BoltFile open(Path path) throws IOException {
        return of(new ChannelInput(FileChannel.open(path)));
    }

    /** Like {@link #open}, for a file that is not accessed by its path. It takes over the input. */
    public static BoltFile of(Input file) throws IOException {
        try {
            return new BoltFile(file);
        } catch (Throwable e) {
            file.close();
            throw e;
        }
    }

    private static MetaPage latestMeta(Input file) throws IOException {
        var first = meta(file, 0);
        MetaPage second = null;
        // The first meta page has the offset of the second. If the first is invalid, every possible offset is tried.
        for (int size = MIN_PAGE_BYTES; size <= MAX_PAGE_BYTES && second == null; size *= 2) {
            if (first == null || first.pageBytes() == size) second = meta(file, size);
        }
        var last = first == null || (second != null && second.txid() > first.txid()) ? second : first;
        if (last == null) {
            throw new CorruptBoltFileException("not a file of bbolt: neither of its first two pages is valid");
        }
        boolean plausible = Integer.bitCount(last.pageBytes()) == 1
                && last.pageBytes() >= MIN_PAGE_BYTES
                && last.pageBytes() <= MAX_PAGE_BYTES
                && last.pages() > 2
                && last.pages() <= Long.MAX_VALUE / MAX_PAGE_BYTES;
        if (!plausible) throw new CorruptBoltFileException(0, "impossible sizes: " + last);
        return last;
    }

    private static @Nullable MetaPage meta(Input file, long at) throws IOException {
        var bytes = ByteBuffer.allocate(MetaPage.BYTES);
        while (bytes.hasRemaining() && file.read(bytes, at + bytes.position()) >= 0) {}
        return MetaPage.decode(bytes.flip());
    }

    /** Returns the size of the file up to its last used page. A snapshot's checksum follows after that. */
    public long sizeBytes() {
        return meta.pages() * meta.pageBytes();
    }

    /**
     * Returns true if no transaction was committed since the file was opened, so no page of this state can have been
     * overwritten. The next transaction preserves the pages of the previous one, but the one after it does not.
     */
    public boolean isUnchanged() throws IOException {
        return latestMeta(file).txid() == meta.txid();
    }

    /** Returns the bucket names in ascending order. */
    public Iterable<String> buckets() {
        return buckets.keySet();
    }

    /**
     * Passes all records of a bucket to the consumer, in key order. A missing bucket has none.
     *
     * @throws CorruptBoltFileException at the first corrupt page, after the records before it were passed
     */
    public void read(String bucket, RecordConsumer records) throws IOException {
        for (var cursor = cursor(bucket); cursor.next(); ) records.accept(cursor.key(), cursor.value());
    }

    /** Like {@link #read}, for a caller that takes one record at a time. The cursor is before the first one. */
    public Cursor cursor(String bucket) throws IOException {
        var cursor = new Cursor();
        var tree = buckets.get(bucket);
        if (tree == null) return cursor;
        var root = tree.rootPage != 0
                ? page(tree.rootPage, tree.parentPage, cursor.visitedPages)
                : new Page(tree.parentPage, ByteBuffer.wrap(tree.inline));
        cursor.path.push(new Position(root, null, null));
        return cursor;
    }

    private void readBuckets() throws IOException {
        var cursor = new Cursor();
        cursor.path.push(new Position(page(meta.rootPage(), 0, cursor.visitedPages), null, null));
        while (cursor.next()) {
            var value = cursor.value();
            if (value.length < BUCKET_HEADER_BYTES) {
                throw new CorruptBoltFileException(meta.rootPage(), "a bucket without root");
            }
            long root = ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN).getLong();
            var inline = Arrays.copyOfRange(value, BUCKET_HEADER_BYTES, value.length);
            if (root == 0 && inline.length < Page.HEADER_BYTES) {
                throw new CorruptBoltFileException(meta.rootPage(), "a bucket of " + value.length + " bytes");
            }
            buckets.put(new String(cursor.key(), StandardCharsets.UTF_8), new Tree(root, inline, meta.rootPage()));
        }
    }

    /** A page that is being read, with the bounds of its keys. */
    private static final class Position {
        final Page page;

        /** The inclusive lower bound; null for none. */
        final byte @Nullable [] from;

        /** The exclusive upper bound; null for none. */
        final byte @Nullable [] to;

        int index = -1;
        byte @Nullable [] previousKey;

        Position(Page page, byte @Nullable [] from, byte @Nullable [] to) {
            this.page = page;
            this.from = from;
            this.to = to;
        }

        /** Returns the key at the index, after checking its order. */
        byte[] key() throws CorruptBoltFileException {
            var key = page.key(index);
            // A branch's first key may be smaller than the key in its parent, because searches never compare it.
            boolean ordered = (previousKey == null || Arrays.compareUnsigned(previousKey, key) < 0)
                    && ((index == 0 && !page.leaf) || from == null || Arrays.compareUnsigned(from, key) <= 0)
                    && (to == null || Arrays.compareUnsigned(key, to) < 0);
            if (!ordered) throw outOfOrder(page.id, index);
            previousKey = key;
            return key;
        }
    }

    /** The records of one bucket, in key order. */
    public final class Cursor {
        /** The pages from the current one up to the root. */
        private final Deque<Position> path = new ArrayDeque<>();

        private final BitSet visitedPages = new BitSet();
        private byte[] key = {};
        private byte[] value = {};

        private Cursor() {}

        /**
         * Moves to the next record. Returns false if there is none.
         *
         * @throws CorruptBoltFileException at a corrupt page
         */
        public boolean next() throws IOException {
            while (!path.isEmpty()) {
                var at = path.peek();
                var page = at.page;
                if (!page.leaf && path.size() > MAX_DEPTH) {
                    throw new CorruptBoltFileException(page.id, "the tree is too deep");
                }
                int i = ++at.index;
                if (i == page.count) {
                    path.pop();
                } else if (page.leaf) {
                    key = at.key();
                    value = page.value(i);
                    return true;
                } else {
                    var first = at.key();
                    var end = i + 1 < page.count ? page.key(i + 1) : at.to;
                    path.push(new Position(page(page.child(i), page.id, visitedPages), i == 0 ? at.from : first, end));
                }
            }
            return false;
        }

        public byte[] key() {
            return key;
        }

        public byte[] value() {
            return value;
        }
    }

    private static CorruptBoltFileException outOfOrder(long page, int element) {
        return new CorruptBoltFileException(page, "item " + element + " is out of order");
    }

    /** Reads a page with its overflow pages. */
    private Page page(long id, long parent, BitSet visitedPages) throws IOException {
        if (id < 2 || id >= meta.pages()) {
            throw new CorruptBoltFileException(
                    parent, "it refers to page " + Long.toUnsignedString(id) + " of " + meta.pages());
        }
        var head = bytes(id, meta.pageBytes());
        long overflow = Integer.toUnsignedLong(head.getInt(12));
        if (head.getLong(0) != id) {
            throw new CorruptBoltFileException(
                    id, "its header has the page number " + Long.toUnsignedString(head.getLong(0)));
        }
        if (overflow >= meta.pages() - id) {
            throw new CorruptBoltFileException(id, "it overflows past the end of the file");
        }
        for (long i = id; i <= id + overflow; i++) {
            if (visitedPages.get(Math.toIntExact(i))) throw new CorruptBoltFileException(i, "it is referenced twice");
            visitedPages.set((int) i);
        }
        long size = (overflow + 1) * meta.pageBytes();
        if (size > Integer.MAX_VALUE - 8) throw new CorruptBoltFileException(id, "it is " + size + " bytes long");
        return new Page(id, overflow == 0 ? head : bytes(id, (int) size));
    }

    private ByteBuffer bytes(long page, int size) throws IOException {
        long at = page * meta.pageBytes();
        long from = at - readAheadOffset;
        if (from < 0 || from + size > readAhead.limit()) {
            // Reads ahead during sequential access, where single-page reads would dominate the time.
            long more = from == readAhead.limit() ? Math.min(READ_AHEAD_BYTES, sizeBytes() - at) : 0;
            var bytes = ByteBuffer.allocate((int) Math.max(size, more));
            while (bytes.hasRemaining()) {
                if (file.read(bytes, at + bytes.position()) < 0) {
                    throw new CorruptBoltFileException(page, "the file ends here");
                }
            }
            readAhead = bytes.flip();
            readAheadOffset = at;
            from = 0;
        }
        return readAhead.slice((int) from, size).order(ByteOrder.LITTLE_ENDIAN);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
