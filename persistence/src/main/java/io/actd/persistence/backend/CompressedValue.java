package io.actd.persistence.backend;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A value in the form in which a blob file has it, so that it can move to another store without being compressed again.
 *
 * @param length the length of the uncompressed value, in bytes
 * @param crc the CRC-32C of the uncompressed value
 * @param block the output of the {@link Compressor}. No method moves its position
 */
public record CompressedValue(int length, int crc, ByteBuffer block) {
    /** The length of the result of {@link #header}. */
    public static final int HEADER_BYTES = 2 * Integer.BYTES;

    /**
     * Reads a {@link #header} and the block after it, which is not copied. Returns null if no block of that size can
     * have the stated length.
     */
    public static @Nullable CompressedValue decode(ByteBuffer bytes) {
        int blockBytes = bytes.remaining() - HEADER_BYTES;
        if (blockBytes <= 0) return null;
        int at = bytes.position();
        int length = bytes.getInt(at);
        if (length <= blockBytes || length > (long) blockBytes * Compressor.MAX_RATIO) return null;
        return new CompressedValue(
                length, bytes.getInt(at + Integer.BYTES), bytes.slice(at + HEADER_BYTES, blockBytes));
    }

    /** Returns the length and the checksum, as they precede the block in a snapshot. */
    public ByteBuffer header() {
        return ByteBuffer.allocate(HEADER_BYTES).putInt(length).putInt(crc).flip();
    }

    /**
     * Returns the uncompressed value.
     *
     * @throws CorruptStoreException if the block does not have the value of this length and checksum
     */
    public ByteBuffer decompress() {
        var value = ByteBuffer.allocate(length);
        if (decompressTo(value)) return value;
        throw new CorruptStoreException("a compressed value does not match its checksum");
    }

    /** Fills a buffer of the length of the value, and leaves its position. Returns false for damage. */
    public boolean decompressTo(ByteBuffer target) {
        return Compressor.decompress(block, target) && Checksum.of(target) == crc;
    }
}
