package io.actd.persistence.backend;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The location and the CRC-32C of a value in a blob file. The database stores it in place of the value, and protects it
 * with its own checksum.
 *
 * @param storedBytes what the value takes in the file. It is less than {@code length} if the value is compressed
 * @param length the length of the uncompressed value
 * @param crc the checksum of the uncompressed value
 */
public record BlobPointer(long file, int offset, int storedBytes, int length, int crc) {
    /** The numbers of files start at 1. */
    static final long NO_FILE = 0;

    /** No protobuf message starts with this byte. */
    private static final byte TAG = 0;

    private static final int BYTES = 1 + Long.BYTES + 3 * Integer.BYTES;
    /** The pointer to a compressed value ends with {@link #storedBytes}. */
    private static final int COMPRESSED_BYTES = BYTES + Integer.BYTES;

    /** Creates the pointer to a value that is not compressed. */
    public BlobPointer(long file, int offset, int length, int crc) {
        this(file, offset, length, length, crc);
    }

    /** Returns whether these bytes, if the database stored them, would be read as a pointer. */
    public static boolean matches(byte[] stored) {
        return (stored.length == BYTES || stored.length == COMPRESSED_BYTES) && stored[0] == TAG;
    }

    /** Decodes what the database stores, or returns null if that is the value itself. */
    public static @Nullable BlobPointer decode(byte[] stored) {
        if (!matches(stored)) return null;
        var in = ByteBuffer.wrap(stored).position(1);
        long file = in.getLong();
        int offset = in.getInt();
        int length = in.getInt();
        int crc = in.getInt();
        return new BlobPointer(file, offset, in.hasRemaining() ? in.getInt() : length, length, crc);
    }

    /** Returns the bytes that the database stores for this pointer. */
    public byte[] encode() {
        var out = ByteBuffer.allocate(isCompressed() ? COMPRESSED_BYTES : BYTES)
                .put(TAG)
                .putLong(file)
                .putInt(offset)
                .putInt(length)
                .putInt(crc);
        if (isCompressed()) out.putInt(storedBytes);
        return out.array();
    }

    /** Returns whether the file has the value in compressed form. */
    public boolean isCompressed() {
        return storedBytes != length;
    }

    /** Describes a value that is in the database itself. */
    public static BlobPointer inline(byte[] value) {
        return new BlobPointer(NO_FILE, 0, value.length, Checksum.of(value));
    }

    /** Returns whether the value is in the database, and not in a file. */
    public boolean isInline() {
        return file == NO_FILE;
    }
}
