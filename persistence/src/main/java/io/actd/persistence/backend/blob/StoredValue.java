package io.actd.persistence.backend.blob;

import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.CompressedValue;
import io.actd.persistence.backend.RecordCodec;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The bytes that a blob file has for a pointer, which may be damaged. They are the value itself, or else an LZ4 block
 * and a trailer.
 *
 * <p>The trailer is the CRC-32C of the block, combined by XOR with that of the value. It lets a block be verified and
 * matched with its pointer without decompression, and takes no heap in the {@link PointerTable}.
 *
 * @param bytes has exactly {@link BlobPointer#storedBytes} remaining. No method moves its position
 */
record StoredValue(BlobPointer pointer, ByteBuffer bytes) {
    static final int TRAILER_BYTES = Integer.BYTES;

    /** Returns the trailer for the block of a value that has this CRC-32C. */
    static ByteBuffer trailer(ByteBuffer block, int valueCrc) {
        return ByteBuffer.allocate(TRAILER_BYTES).putInt(0, Checksum.of(block) ^ valueCrc);
    }

    /** Returns the bytes without a trailer. */
    private ByteBuffer body() {
        return pointer.isCompressed() ? bytes.slice(bytes.position(), bytes.remaining() - TRAILER_BYTES) : bytes;
    }

    private int expectedBodyCrc() {
        return pointer.isCompressed() ? bytes.getInt(bytes.limit() - TRAILER_BYTES) ^ pointer.crc() : pointer.crc();
    }

    boolean isIntact() {
        return Checksum.of(body()) == expectedBodyCrc();
    }

    /** Returns the value, or null if it is damaged. A value that is not compressed is not copied. */
    @Nullable
    ByteBuffer value() {
        if (!pointer.isCompressed()) return isIntact() ? bytes : null;
        var value = ByteBuffer.allocate(pointer.length());
        return decompressTo(value) ? value : null;
    }

    /** Fills a buffer of the length of a compressed value, and leaves its position. Returns false for damage. */
    boolean decompressTo(ByteBuffer target) {
        return isIntact() && compressed().decompressTo(target);
    }

    /** Returns a compressed value without its trailer. */
    CompressedValue compressed() {
        return new CompressedValue(pointer.length(), pointer.crc(), body());
    }

    /** Returns the value that results if the inversion of one bit explains the wrong checksum, and otherwise null. */
    byte @Nullable [] withBitFlippedBack() {
        var body = RecordCodec.copyOf(body());
        int crc = Checksum.of(body);
        long bit = Checksum.findFlippedBit(expectedBodyCrc(), crc, body.length);
        boolean isInTrailer = pointer.isCompressed() && Integer.bitCount(expectedBodyCrc() ^ crc) == 1;
        if (bit < 0 && !isInTrailer) return null;
        if (!isInTrailer) body[(int) (bit / Byte.SIZE)] ^= (byte) (1 << (bit % Byte.SIZE));
        if (!pointer.isCompressed()) return body;
        var value = new byte[pointer.length()];
        var repaired = new CompressedValue(pointer.length(), pointer.crc(), ByteBuffer.wrap(body));
        return repaired.decompressTo(ByteBuffer.wrap(value)) ? value : null;
    }
}
