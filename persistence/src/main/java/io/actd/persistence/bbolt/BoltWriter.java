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
    private final List<Element> leaf = new ArrayList<>();
    private long leafBytes = Page.HEADER_BYTES;
    private byte @Nullable [] lastKey;
    /** The branch levels, lowest first. */
    private final List<Branches> levels = new ArrayList<>();

    /** A record in a leaf, or a child with its first key and an empty value in a branch. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Element(byte[] key, byte[] value, long child) {
        long bytes() {
            return (long) Page.ELEMENT_BYTES + key.length + value.length;
        }
    }

    /**
     * Children that have no parent page yet. At least two are held back for the last page, because bbolt rejects a
     * branch with fewer.
     */
    private static final class Branches {
        private final List<Element> children = new ArrayList<>();
        private boolean written;

        /** Returns how many children fill a page, or 0 if there are not enough yet. */
        int fullPageChildren() {
            long bytes = Page.HEADER_BYTES;
            for (int i = 0; i < children.size() - 2; i++) {
                bytes += children.get(i).bytes();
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
        leaf.add(new Element(key, value, 0));
        leafBytes += leaf.getLast().bytes();
        if (leafBytes >= LEAF_BYTES) finishLeaf();
    }

    private void finishLeaf() throws IOException {
        addChild(0, leaf.isEmpty() ? ZEROS : leaf.getFirst().key, writePage(Page.LEAF, 0, leaf));
        leaf.clear();
        leafBytes = Page.HEADER_BYTES;
    }

    private void addChild(int level, byte[] firstKey, long page) throws IOException {
        if (level == levels.size()) levels.add(new Branches());
        var branches = levels.get(level);
        branches.children.add(new Element(firstKey, new byte[0], page));
        int full = branches.fullPageChildren();
        if (full > 0) writeBranch(level, full);
    }

    private void writeBranch(int level, int children) throws IOException {
        var branches = levels.get(level);
        var elements = branches.children.subList(0, children);
        var first = elements.getFirst().key;
        long page = writePage(Page.BRANCH, 0, elements);
        elements.clear();
        branches.written = true;
        addChild(level + 1, first, page);
    }

    private void finishBucket() throws IOException {
        var name = bucket;
        if (name == null) return;
        if (!leaf.isEmpty() || levels.isEmpty()) finishLeaf();
        int level = 0;
        while (levels.get(level).written || levels.get(level).children.size() > 1) {
            writeBranch(level, levels.get(level).children.size());
            level++;
        }
        // The bucket's root page, and its sequence, which etcd never uses.
        long root = levels.get(level).children.getFirst().child;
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
        var root = new ArrayList<Element>();
        buckets.forEach((name, bucketHeader) -> root.add(new Element(name, bucketHeader, 0)));
        if (pageBytes(root) > PAGE_BYTES) throw new IllegalStateException("too many buckets for one page");
        for (int i = 0; i < LEAF_BYTES / PAGE_BYTES; i++) {
            if (nextPage == pages - ROOT_PAGES) {
                writePage(Page.LEAF, Page.BUCKET, root);
                return true;
            }
            out.write(ZEROS);
            nextPage++;
        }
        return false;
    }

    /** Writes a leaf or a branch, and returns its page ID. Only the elements of a leaf have flags. */
    private long writePage(int kind, int flags, List<Element> elements) throws IOException {
        long bytes = pageBytes(elements);
        long page = nextPage;
        nextPage += Math.ceilDiv(bytes, PAGE_BYTES);
        if (nextPage > pages) throw new IllegalStateException("more than " + pages + " pages");
        var head = littleEndian(Page.HEADER_BYTES + Page.ELEMENT_BYTES * elements.size());
        head.putLong(page).putShort((short) kind).putShort((short) elements.size());
        head.putInt((int) (nextPage - page - 1)); // overflow pages
        int keyPosition = head.capacity();
        for (var element : elements) {
            int distance = keyPosition - head.position();
            if (kind == Page.LEAF) head.putInt(flags);
            head.putInt(distance).putInt(element.key.length);
            if (kind == Page.LEAF) head.putInt(element.value.length);
            else head.putLong(element.child);
            keyPosition += element.key.length + element.value.length;
        }
        out.write(head.array());
        for (var element : elements) {
            out.write(element.key);
            out.write(element.value);
        }
        out.write(ZEROS, 0, Math.floorMod(-bytes, PAGE_BYTES));
        return page;
    }

    private static long pageBytes(List<Element> elements) {
        return Page.HEADER_BYTES + elements.stream().mapToLong(Element::bytes).sum();
    }

    private static ByteBuffer littleEndian(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
