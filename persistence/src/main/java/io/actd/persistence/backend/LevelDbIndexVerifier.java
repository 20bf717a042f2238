package io.actd.persistence.backend;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Verifies the checksum of each table's index block. The LevelDB in leveldbjni 1.8 verifies only data blocks, so with a
 * corrupt index it silently misses records. Format: {@code doc/table_format.md} of LevelDB.
 */
final class LevelDbIndexVerifier {
    private static final Pattern TABLE_NUMBER = Pattern.compile("(?md)^ (\\d+):\\d+\\['");
    private static final int FOOTER_BYTES = 48;

    private LevelDbIndexVerifier() {}

    /**
     * Verifies all live tables.
     *
     * @param tables the property {@code leveldb.sstables} of the open database
     * @throws IOException if a table is corrupt or cannot be read
     */
    static void check(Disk disk, Path directory, String tables) throws IOException {
        for (var table = TABLE_NUMBER.matcher(tables); table.find(); ) {
            var path = directory.resolve(String.format(Locale.ROOT, "%06d.sst", Long.parseLong(table.group(1))));
            try (var file = disk.openReadOnly(path)) {
                if (!isIntact(file))
                    throw LevelDbLogVerifier.corruption(path + " is corrupt: its index has a wrong checksum");
            } catch (NoSuchFileException merged) {
                // LevelDB has compacted the table in the meantime. It detects a table that is really missing by itself.
            }
        }
    }

    private static boolean isIntact(DiskFile file) throws IOException {
        long footerStart = file.size() - FOOTER_BYTES;
        if (footerStart < 0) return false;
        var footer = CodedInputStream.newInstance(read(file, footerStart, FOOTER_BYTES));
        try {
            footer.readUInt64(); // offset and size of the metaindex block
            footer.readUInt64();
            long offset = footer.readUInt64();
            int size = footer.readUInt32();
            // The index is the last block, followed by its compression type and the checksum of both.
            if (offset < 0 || size < 0 || offset + size + 1 + Integer.BYTES != footerStart) return false;
            var index = read(file, offset, size + 1 + Integer.BYTES);
            var crc = new CRC32C();
            crc.update(index.slice(0, size + 1));
            return index.getInt(size + 1) == LevelDbLogVerifier.maskedCrc(crc);
        } catch (InvalidProtocolBufferException malformedVarint) {
            return false;
        }
    }

    private static ByteBuffer read(DiskFile file, long position, int size) throws IOException {
        var bytes = ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
        file.readFully(bytes, position);
        return bytes.rewind();
    }
}
