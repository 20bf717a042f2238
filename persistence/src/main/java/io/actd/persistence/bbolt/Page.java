package io.actd.persistence.bbolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A branch or leaf page, including its overflow pages (spec FM-52, FM-55). */
final class Page {
    static final int HEADER_BYTES = 16;
    static final int ELEMENT_BYTES = 16;
    static final int BRANCH = 0x01;
    static final int LEAF = 0x02;
    static final int META = 0x04;
    /** The element flag for a value that is a bucket. */
    static final int BUCKET = 0x01;

    private final ByteBuffer bytes;
    final long id;
    final boolean leaf;
    final int count;

    /**
     * Wraps the bytes of a page.
     *
     * @param id the page number for error messages; for an inline bucket, that of the containing page
     * @throws CorruptBoltFileException if it is neither a branch nor a leaf
     */
    Page(long id, ByteBuffer bytes) throws CorruptBoltFileException {
        this.id = id;
        this.bytes = bytes.order(ByteOrder.LITTLE_ENDIAN);
        int flags = bytes.getInt(8) & 0xffff;
        if (flags != BRANCH && flags != LEAF) {
            throw new CorruptBoltFileException(
                    id, "neither branch nor leaf, but flags 0x" + Integer.toHexString(flags));
        }
        this.leaf = flags == LEAF;
        this.count = bytes.getInt(10) & 0xffff;
        if (HEADER_BYTES + (long) ELEMENT_BYTES * count > bytes.limit()) {
            throw new CorruptBoltFileException(id, count + " items do not fit into " + bytes.limit() + " bytes");
        }
    }

    private int element(int i) {
        return HEADER_BYTES + ELEMENT_BYTES * i;
    }

    byte[] key(int i) throws CorruptBoltFileException {
        int element = element(i);
        return leaf
                ? copy(element, bytes.getInt(element + 4), 0, bytes.getInt(element + 8))
                : copy(element, bytes.getInt(element), 0, bytes.getInt(element + 4));
    }

    /** Returns the value of a leaf element. */
    byte[] value(int i) throws CorruptBoltFileException {
        int element = element(i);
        return copy(element, bytes.getInt(element + 4), bytes.getInt(element + 8), bytes.getInt(element + 12));
    }

    /** Returns the page number of a branch element. */
    long child(int i) {
        return bytes.getLong(element(i) + 8);
    }

    /** Positions are relative to the element, and all sizes are unsigned. */
    private byte[] copy(int element, int position, int skipped, int size) throws CorruptBoltFileException {
        long begin = element + Integer.toUnsignedLong(position) + Integer.toUnsignedLong(skipped);
        long end = begin + Integer.toUnsignedLong(size);
        if (end > bytes.limit()) {
            throw new CorruptBoltFileException(
                    id, "item " + (element - HEADER_BYTES) / ELEMENT_BYTES + " reaches beyond the page");
        }
        var copy = new byte[size];
        bytes.get((int) begin, copy);
        return copy;
    }
}
