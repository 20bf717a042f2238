package io.actd.persistence.bbolt;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a file of bbolt from its first byte to its last: buckets in any order, each with its rows in ascending order. Its memory
 * does not grow with the file.
 *
 * <p>The first pages say how many there are and where the buckets are listed. So the number is settled at the beginning, large
 * enough ({@link #maxPages}, or {@link #pages} after a rehearsal into nothing); the list is the last page, and what lies between
 * it and the rows is free. bbolt would write pages of 4 KiB; ours flow over to {@value #LEAF_BYTES} bytes, which wastes less and
 * is read as well.
 *
 * <p>One thread. After an exception it is of no more use.
 */
@SuppressWarnings("ByteBufferBackingArray") // each has one of its own, made by numbers()
public final class BoltWriter {
    public static final int PAGE_BYTES = 4096;
    static final int LEAF_BYTES = 64 << 10;

    private static final int FIRST_PAGE = 2;
    private static final int ROOT_PAGES = 1;
    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private final OutputStream out;
    private final long pages;
    private long nextPage = FIRST_PAGE;
    private final Elements buckets = new Elements();
    private byte @Nullable [] bucket;
    private Elements leaf = new Elements();
    private byte @Nullable [] lastKey;
    /** Above the leaves, the lowest first. */
    private final List<Branches> levels = new ArrayList<>();

    /** Of a leaf, or of one level of branches; values of branches are page ids. */
    private static final class Elements {
        private final List<byte[]> keys = new ArrayList<>();
        private final List<byte[]> values = new ArrayList<>();
        private long bytes = Page.HEADER_BYTES;

        void add(byte[] key, byte[] value) {
            keys.add(key);
            values.add(value);
            bytes += Page.ELEMENT_BYTES + key.length + value.length;
        }
    }

    /** Children that have no branch yet. At least two remain for the last one, because bbolt accepts no branch with fewer. */
    private static final class Branches {
        private final List<byte[]> keys = new ArrayList<>();
        private final List<Long> children = new ArrayList<>();
        private boolean written;

        /** How many make a full page; 0 if there are not so many yet. */
        int fullPageChildren() {
            int bytes = Page.HEADER_BYTES;
            for (int i = 0; i < keys.size() - 2; i++) {
                bytes += Page.ELEMENT_BYTES + keys.get(i).length;
                if (bytes > PAGE_BYTES && i >= 2) return i;
            }
            return 0;
        }
    }

    /** @param pages of the whole file, the first two and the last one included */
    public BoltWriter(OutputStream out, long pages) throws IOException {
        this.out = out;
        this.pages = pages;
        // The second page is that of the transaction before.
        for (int page = 0; page < FIRST_PAGE; page++) {
            out.write(new MetaPage(PAGE_BYTES, pages - ROOT_PAGES, pages, FIRST_PAGE - page).encode(page));
        }
    }

    /** Writes nothing, to learn from {@link #pages} how long a file becomes. */
    public static BoltWriter dryRun() throws IOException {
        return new BoltWriter(OutputStream.nullOutputStream(), Long.MAX_VALUE / PAGE_BYTES);
    }

    /**
     * How many pages a bucket takes at most.
     *
     * @param recordBytes of keys and values together
     * @param maxKeyBytes in bytes
     */
    public static long maxPages(long records, long recordBytes, int maxKeyBytes) {
        long bytes = recordBytes + records * Page.ELEMENT_BYTES;
        long leaves = bytes / (LEAF_BYTES - Page.HEADER_BYTES) + 1;
        long leafPages = (bytes + leaves * Page.HEADER_BYTES) / PAGE_BYTES + leaves;
        // Each level of branches has fewer than the one below, by the number of children.
        long children = Math.max(2, (PAGE_BYTES - Page.HEADER_BYTES) / (Page.ELEMENT_BYTES + maxKeyBytes));
        long branchPages = 0;
        for (long level = leaves; level > 1; level /= children) {
            branchPages += (level / children + 2) * (1 + 3L * (Page.ELEMENT_BYTES + maxKeyBytes) / PAGE_BYTES);
        }
        return leafPages + branchPages;
    }

    /** Ends the last bucket, and tells how many pages are needed for what was written so far. */
    public long pages() throws IOException {
        finishBucket();
        return nextPage + ROOT_PAGES;
    }

    /** Ends the bucket before and begins another one. */
    public void bucket(byte[] name) throws IOException {
        finishBucket();
        bucket = name;
    }

    /** The next row of the bucket; its key is above all before. The arrays are kept for a while. */
    public void put(byte[] key, byte[] value) throws IOException {
        if (key.length == 0 || (lastKey != null && Arrays.compareUnsigned(lastKey, key) >= 0)) {
            throw new IllegalArgumentException("rows out of order");
        }
        lastKey = key;
        leaf.add(key, value);
        if (leaf.bytes >= LEAF_BYTES) finishLeaf();
    }

    private void finishLeaf() throws IOException {
        var ended = leaf;
        leaf = new Elements();
        long page = write(Page.LEAF, ended, 0);
        addChild(0, ended.keys.isEmpty() ? ZEROS : ended.keys.getFirst(), page);
    }

    private void addChild(int level, byte[] firstKey, long page) throws IOException {
        if (level == levels.size()) levels.add(new Branches());
        var branches = levels.get(level);
        branches.keys.add(firstKey);
        branches.children.add(page);
        int full = branches.fullPageChildren();
        if (full > 0) writeBranch(level, full);
    }

    private void writeBranch(int level, int children) throws IOException {
        var branches = levels.get(level);
        var keys = branches.keys.subList(0, children);
        var ids = branches.children.subList(0, children);
        var first = keys.getFirst();
        long bytes = Page.HEADER_BYTES;
        for (var key : keys) bytes += Page.ELEMENT_BYTES + key.length;
        long page = writePageHeader(Page.BRANCH, children, bytes);
        var elements = elements(children);
        int position = Page.ELEMENT_BYTES * children;
        for (int i = 0; i < children; i++) {
            elements.putInt(position - Page.ELEMENT_BYTES * i)
                    .putInt(keys.get(i).length)
                    .putLong(ids.get(i));
            position += keys.get(i).length;
        }
        out.write(elements.array());
        for (var key : keys) out.write(key);
        padPage(bytes);
        keys.clear();
        ids.clear();
        branches.written = true;
        addChild(level + 1, first, page);
    }

    private void finishBucket() throws IOException {
        var name = bucket;
        if (name == null) return;
        if (!leaf.keys.isEmpty() || levels.isEmpty()) finishLeaf();
        int level = 0;
        while (levels.get(level).written || levels.get(level).children.size() > 1) {
            writeBranch(level, levels.get(level).children.size());
            level++;
        }
        // The root page of the bucket, and its sequence, which etcd never uses.
        long root = levels.get(level).children.getFirst();
        buckets.add(name, littleEndian(16).putLong(root).putLong(0).array());
        levels.clear();
        lastKey = null;
        bucket = null;
    }

    /**
     * Ends the last bucket and writes some of what is missing to the file; false if that is not all: call it again. The stream
     * is the caller's to flush and to close.
     */
    public boolean finish() throws IOException {
        if (pages() > pages) throw new IllegalStateException(pages() + " pages instead of at most " + pages);
        if (buckets.bytes > PAGE_BYTES) throw new IllegalStateException("too many buckets for one page");
        for (int i = 0; i < LEAF_BYTES / PAGE_BYTES; i++) {
            if (nextPage == pages - ROOT_PAGES) {
                write(Page.LEAF, sorted(buckets), Page.BUCKET);
                return true;
            }
            out.write(ZEROS);
            nextPage++;
        }
        return false;
    }

    private static Elements sorted(Elements buckets) {
        var order = new ArrayList<Integer>();
        for (int i = 0; i < buckets.keys.size(); i++) order.add(i);
        order.sort((a, b) -> Arrays.compareUnsigned(buckets.keys.get(a), buckets.keys.get(b)));
        var sorted = new Elements();
        for (int i : order) sorted.add(buckets.keys.get(i), buckets.values.get(i));
        return sorted;
    }

    private long write(int kind, Elements content, int flags) throws IOException {
        int count = content.keys.size();
        long page = writePageHeader(kind, count, content.bytes);
        var elements = elements(count);
        int position = Page.ELEMENT_BYTES * count;
        for (int i = 0; i < count; i++) {
            int keyBytes = content.keys.get(i).length;
            int valueBytes = content.values.get(i).length;
            elements.putInt(flags)
                    .putInt(position - Page.ELEMENT_BYTES * i)
                    .putInt(keyBytes)
                    .putInt(valueBytes);
            position += keyBytes + valueBytes;
        }
        out.write(elements.array());
        for (int i = 0; i < count; i++) {
            out.write(content.keys.get(i));
            out.write(content.values.get(i));
        }
        padPage(content.bytes);
        return page;
    }

    private static ByteBuffer elements(int count) {
        return littleEndian(Page.ELEMENT_BYTES * count);
    }

    private static ByteBuffer littleEndian(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private long writePageHeader(int kind, int count, long bytes) throws IOException {
        long page = nextPage;
        long pageCount = (bytes + PAGE_BYTES - 1) / PAGE_BYTES;
        nextPage += pageCount;
        if (nextPage > pages) throw new IllegalStateException("more than " + pages + " pages");
        out.write(littleEndian(Page.HEADER_BYTES)
                .putLong(page)
                .putShort((short) kind)
                .putShort((short) count)
                .putInt((int) pageCount - 1)
                .array());
        return page;
    }

    private void padPage(long bytes) throws IOException {
        out.write(ZEROS, 0, (int) (-bytes & PAGE_BYTES - 1));
    }
}
