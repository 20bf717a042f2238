package io.actd.persistence.bbolt;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** A page of a tree as read, its overflow included (spec FM-52, FM-55). */
final class Page {
    static final int HEAD_BYTES = 16;
    static final int ITEM_BYTES = 16;
    static final int BRANCH = 0x01;
    static final int LEAF = 0x02;
    static final int META = 0x04;
    /** In the flags of an item: its value is a bucket. */
    static final int BUCKET = 0x01;

    private final long id;
    private final byte[] array;
    private final int from;
    private final int length;
    private final boolean leaf;
    private final int count;

    /**
     * @param id where it stands, for messages; of an inline bucket, that of the page it is in
     * @throws CorruptBoltFileException if it is no page of a tree
     */
    Page(long id, ByteBuffer bytes) throws CorruptBoltFileException {
        this.id = id;
        this.array = bytes.array();
        this.from = bytes.arrayOffset();
        this.length = bytes.limit();
        int flags = number(8) & 0xffff;
        if (flags != BRANCH && flags != LEAF) {
            throw new CorruptBoltFileException(
                    id, "neither branch nor leaf, but flags 0x" + Integer.toHexString(flags));
        }
        this.leaf = flags == LEAF;
        this.count = number(10) & 0xffff;
        if (HEAD_BYTES + (long) ITEM_BYTES * count > length) {
            throw new CorruptBoltFileException(id, count + " items do not fit into " + length + " bytes");
        }
    }

    /**
     * Four bytes, or the two at the end of a page's head with some behind them. Plain code, so that it is fast at once in a short
     * program.
     */
    private int number(int at) {
        int i = from + at;
        return (array[i] & 0xff) | (array[i + 1] & 0xff) << 8 | (array[i + 2] & 0xff) << 16 | array[i + 3] << 24;
    }

    boolean isLeaf() {
        return leaf;
    }

    int count() {
        return count;
    }

    private int item(int i) {
        return HEAD_BYTES + ITEM_BYTES * i;
    }

    byte[] key(int i) throws CorruptBoltFileException {
        int item = item(i);
        return leaf ? copy(item, number(item + 4), 0, number(item + 8)) : copy(item, number(item), 0, number(item + 4));
    }

    /** Of a leaf. */
    byte[] value(int i) throws CorruptBoltFileException {
        int item = item(i);
        return copy(item, number(item + 4), number(item + 8), number(item + 12));
    }

    /** Of a branch. */
    long child(int i) {
        return Integer.toUnsignedLong(number(item(i) + 8)) | (long) number(item(i) + 12) << 32;
    }

    /** Positions count from the item; all sizes are unsigned. */
    private byte[] copy(int item, int position, int skipped, int size) throws CorruptBoltFileException {
        long begin = item + Integer.toUnsignedLong(position) + Integer.toUnsignedLong(skipped);
        long end = begin + Integer.toUnsignedLong(size);
        if (end > length) {
            throw new CorruptBoltFileException(
                    id, "item " + (item - HEAD_BYTES) / ITEM_BYTES + " reaches beyond the page");
        }
        return Arrays.copyOfRange(array, from + (int) begin, from + (int) end);
    }
}
