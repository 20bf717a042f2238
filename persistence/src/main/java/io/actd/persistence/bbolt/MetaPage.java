package io.actd.persistence.bbolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * A meta page (spec FM-53). A file has two, and the valid one with the later transaction is used (FM-54).
 *
 * @param rootPage the root of the tree of buckets
 * @param pages the number of pages in use; any bytes after them are ignored
 * @param txid the id of the last committed transaction
 */
record MetaPage(int pageBytes, long rootPage, long pages, long txid) {
    static final int BYTES = Page.HEADER_BYTES + 64;

    private static final int MAGIC = 0xED0CDAED;
    private static final int VERSION = 2;
    private static final long NO_FREELIST = -1;
    private static final int CHECKSUMMED_BYTES = 56;

    /** Encodes a whole page. */
    byte[] encode(int page) {
        var bytes = ByteBuffer.allocate(pageBytes).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putLong(page).putShort((short) Page.META).putShort((short) 0).putInt(0);
        bytes.putInt(MAGIC).putInt(VERSION).putInt(pageBytes).putInt(0);
        bytes.putLong(rootPage).putLong(0);
        bytes.putLong(NO_FREELIST).putLong(pages).putLong(txid);
        bytes.putLong(checksum(bytes));
        return bytes.array();
    }

    /** Returns null if the bytes are not a valid meta page. */
    static @Nullable MetaPage decode(ByteBuffer page) {
        var bytes = page.order(ByteOrder.LITTLE_ENDIAN);
        int at = Page.HEADER_BYTES;
        boolean valid = bytes.remaining() >= BYTES
                && bytes.getInt(at) == MAGIC
                && bytes.getInt(at + 4) == VERSION
                && bytes.getLong(at + CHECKSUMMED_BYTES) == checksum(bytes);
        if (!valid) return null;
        return new MetaPage(
                bytes.getInt(at + 8), bytes.getLong(at + 16), bytes.getLong(at + 40), bytes.getLong(at + 48));
    }

    /** FNV-1a, 64 bits. */
    private static long checksum(ByteBuffer page) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < CHECKSUMMED_BYTES; i++) {
            hash ^= page.get(Page.HEADER_BYTES + i) & 0xff;
            hash *= 0x100000001b3L;
        }
        return hash;
    }
}
