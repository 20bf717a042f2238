package io.actd.persistence.backend.blob;

import io.actd.persistence.backend.Checksum;
import io.actd.persistence.environment.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The end of a blob file that has compressed values. It holds the total uncompressed length of the file's values, and a
 * checksum. Each write to the file replaces it.
 *
 * <p>Only the accounting of space depends on it. A file that has lost its footer counts with its size on disk.
 */
final class BlobFooter {
    static final int BYTES = 2 * Integer.BYTES;

    private BlobFooter() {}

    /** Adds the footer that begins at this offset of the file with this number. */
    static void put(ByteBuffer target, long number, long offset, int valueBytes) {
        target.putInt(valueBytes).putInt(crc(number, offset, valueBytes));
    }

    /** Returns the length in the footer of a file, or the size of the file if it has no intact footer. */
    static long readValueBytes(Disk.DiskFile file, long number) throws IOException {
        long size = file.size();
        var footer = ByteBuffer.allocate(BYTES);
        try {
            if (size < BYTES || file.read(footer, size - BYTES) < BYTES) return size;
        } catch (IOException e) {
            return size; // a read of the values reports the damage
        }
        int valueBytes = footer.getInt(0);
        return footer.getInt(Integer.BYTES) == crc(number, size - BYTES, valueBytes) && valueBytes > 0
                ? valueBytes
                : size;
    }

    private static int crc(long number, long offset, int valueBytes) {
        var fields = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES);
        return Checksum.of(
                fields.putLong(number).putLong(offset).putInt(valueBytes).array());
    }
}
