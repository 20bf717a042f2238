package io.actd.persistence.bbolt;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** A branch or leaf page, including its overflow pages (spec FM-52, FM-55). */
final class Page {
    static final int HEADER_BYTES = 16;
    static final int ELEMENT_BYTES = 16;
    static final int BRANCH = 0x01;
    static final int LEAF = 0x02;
    static final int META = 0x04;
    /** The element flag for a value that is a bucket. */
    static final int BUCKET = 0x01;

    private final long id;
    private final byte[] array;
    private final int from;
    private final int length;
    private final boolean leaf;
    private final int count;

    /**
     * Wraps the bytes of a page.
     *
     * @param id the page number for error messages; for an inline bucket, that of the containing page
     * @throws CorruptBoltFileException if it is neither a branch nor a leaf
     */
    Page(long id, ByteBuffer bytes) throws CorruptBoltFileException {
        this.id = id;
        this.array = bytes.array();
        this.from = bytes.arrayOffset();
        this.length = bytes.limit();
        int flags = intAt(8) & 0xffff;
        if (flags != BRANCH && flags != LEAF) {
            throw new CorruptBoltFileException(
                    id, "neither branch nor leaf, but flags 0x" + Integer.toHexString(flags));
        }
        this.leaf = flags == LEAF;
        this.count = intAt(10) & 0xffff;
        if (HEADER_BYTES + (long) ELEMENT_BYTES * count > length) {
            throw new CorruptBoltFileException(id, count + " items do not fit into " + length + " bytes");
        }
    }

    /**
     * Reads a little-endian int; 16-bit fields are masked by the caller. Plain array access is fast even before the JIT
     * has warmed up.
     */
    private int intAt(int at) {
        int i = from + at;
        return (array[i] & 0xff) | (array[i + 1] & 0xff) << 8 | (array[i + 2] & 0xff) << 16 | array[i + 3] << 24;
    }

    boolean isLeaf() {
        return leaf;
    }

    int count() {
        return count;
    }

    private int element(int i) {
        return HEADER_BYTES + ELEMENT_BYTES * i;
    }

    byte[] key(int i) throws CorruptBoltFileException {
        int element = element(i);
        return leaf
                ? copy(element, intAt(element + 4), 0, intAt(element + 8))
                : copy(element, intAt(element), 0, intAt(element + 4));
    }

    /** Returns the value of a leaf element. */
    byte[] value(int i) throws CorruptBoltFileException {
        int element = element(i);
        return copy(element, intAt(element + 4), intAt(element + 8), intAt(element + 12));
    }

    /** Returns the page number of a branch element. */
    long child(int i) {
        return Integer.toUnsignedLong(intAt(element(i) + 8)) | (long) intAt(element(i) + 12) << 32;
    }

    /** Positions are relative to the element, and all sizes are unsigned. */
    private byte[] copy(int element, int position, int skipped, int size) throws CorruptBoltFileException {
        long begin = element + Integer.toUnsignedLong(position) + Integer.toUnsignedLong(skipped);
        long end = begin + Integer.toUnsignedLong(size);
        if (end > length) {
            throw new CorruptBoltFileException(
                    id, "item " + (element - HEADER_BYTES) / ELEMENT_BYTES + " reaches beyond the page");
        }
        return Arrays.copyOfRange(array, from + (int) begin, from + (int) end);
    }
}
