package io.actd.persistence.bbolt;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes a bbolt file sequentially, in constant memory. Buckets may come in any order, and the records of each must be
 * in ascending order.
 *
 * <p>The meta pages come first and hold the page count and the location of the bucket list. The page count must
 * therefore be known in advance: use {@link #maxPages}, or {@link #pages} of a {@link #dryRun}. The bucket list is the
 * last page, and the pages between the records and the list are free. Leaves overflow to {@value #LEAF_BYTES} bytes
 * instead of bbolt's 4 KiB, which wastes less space and is equally readable.
 *
 * <p>Not thread-safe, and unusable after an exception.
 */
@SuppressWarnings("ByteBufferBackingArray") // every buffer comes from littleEndian(), which allocates an array for it
public final class BoltWriter {
    /** The page size of written files. */
    public static final int PAGE_BYTES = 4096;

    static final int LEAF_BYTES = 64 << 10;

    private static final int FIRST_PAGE = 2;
    private static final int ROOT_PAGES = 1;
    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private final OutputStream out;
    private final long pages;
    private long nextPage = FIRST_PAGE;
    private final SortedMap<byte[], byte[]> buckets = new TreeMap<>(Arrays::compareUnsigned);
    private byte @Nullable [] bucket;
    private Elements leaf = new Elements();
    private byte @Nullable [] lastKey;
    /** The branch levels, lowest first. */
    private final List<Branches> levels = new ArrayList<>();

    /** The elements of a leaf page. */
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

    /**
     * Children that have no parent page yet. At least two are held back for the last page, because bbolt rejects a
     * branch with fewer.
     */
    private static final class Branches {
        private final List<byte[]> keys = new ArrayList<>();
        private final List<Long> children = new ArrayList<>();
        private boolean written;

        /** Returns how many children fill a page, or 0 if there are not enough yet. */
        int fullPageChildren() {
            int bytes = Page.HEADER_BYTES;
            for (int i = 0; i < keys.size() - 2; i++) {
                bytes += Page.ELEMENT_BYTES + keys.get(i).length;
                if (bytes > PAGE_BYTES && i >= 2) return i;
            }
            return 0;
        }
    }

    /**
     * Writes the meta pages.
     *
     * @param pages the page count of the whole file, including the two meta pages and the bucket list
     */
    public BoltWriter(OutputStream out, long pages) throws IOException {
        this.out = out;
        this.pages = pages;
        // The second meta page belongs to the previous transaction.
        for (int page = 0; page < FIRST_PAGE; page++) {
            out.write(new MetaPage(PAGE_BYTES, pages - ROOT_PAGES, pages, FIRST_PAGE - page).encode(page));
        }
    }

    /** Returns a writer that discards its output, to measure a file with {@link #pages}. */
    public static BoltWriter dryRun() throws IOException {
        return new BoltWriter(OutputStream.nullOutputStream(), Long.MAX_VALUE / PAGE_BYTES);
    }

    /**
     * Returns an upper bound for the pages of a bucket.
     *
     * @param recordBytes the total size of its keys and values
     */
    public static long maxPages(long records, long recordBytes, int maxKeyBytes) {
        long bytes = recordBytes + records * Page.ELEMENT_BYTES;
        long leaves = bytes / (LEAF_BYTES - Page.HEADER_BYTES) + 1;
        long leafPages = (bytes + leaves * Page.HEADER_BYTES) / PAGE_BYTES + leaves;
        // Each branch level is smaller than the one below by the fan-out.
        long children = Math.max(2, (PAGE_BYTES - Page.HEADER_BYTES) / (Page.ELEMENT_BYTES + maxKeyBytes));
        long branchPages = 0;
        for (long level = leaves; level > 1; level /= children) {
            branchPages += (level / children + 2) * (1 + 3L * (Page.ELEMENT_BYTES + maxKeyBytes) / PAGE_BYTES);
        }
        return leafPages + branchPages;
    }

    /** Finishes the current bucket and returns the number of pages needed so far. */
    public long pages() throws IOException {
        finishBucket();
        return nextPage + ROOT_PAGES;
    }

    /** Finishes the current bucket and starts a new one. */
    public void bucket(byte[] name) throws IOException {
        finishBucket();
        bucket = name;
    }

    /**
     * Adds a record to the current bucket. The arrays are retained until their page is written.
     *
     * @throws IllegalArgumentException if the key is empty or not greater than the previous one
     */
    public void put(byte[] key, byte[] value) throws IOException {
        if (key.length == 0 || (lastKey != null && Arrays.compareUnsigned(lastKey, key) >= 0)) {
            throw new IllegalArgumentException("keys out of order");
        }
        lastKey = key;
        leaf.add(key, value);
        if (leaf.bytes >= LEAF_BYTES) finishLeaf();
    }

    private void finishLeaf() throws IOException {
        var ended = leaf;
        leaf = new Elements();
        long page = writeLeaf(ended, 0);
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
        // The bucket's root page, and its sequence, which etcd never uses.
        long root = levels.get(level).children.getFirst();
        buckets.put(name, littleEndian(16).putLong(root).putLong(0).array());
        levels.clear();
        lastKey = null;
        bucket = null;
    }

    /**
     * Finishes the current bucket and writes a bounded part of the rest of the file. Call it until it returns true. The
     * caller must flush and close the stream.
     *
     * @throws IllegalStateException if the records need more pages than were announced, or the buckets do not fit into
     *     one page
     */
    public boolean finish() throws IOException {
        if (pages() > pages) throw new IllegalStateException(pages() + " pages instead of at most " + pages);
        var root = new Elements();
        buckets.forEach(root::add);
        if (root.bytes > PAGE_BYTES) throw new IllegalStateException("too many buckets for one page");
        for (int i = 0; i < LEAF_BYTES / PAGE_BYTES; i++) {
            if (nextPage == pages - ROOT_PAGES) {
                writeLeaf(root, Page.BUCKET);
                return true;
            }
            out.write(ZEROS);
            nextPage++;
        }
        return false;
    }

    private long writeLeaf(Elements content, int flags) throws IOException {
        int count = content.keys.size();
        long page = writePageHeader(Page.LEAF, count, content.bytes);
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
