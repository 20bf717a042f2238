package io.actd.persistence.backend.engine;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.environment.Disk.DiskFile;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.iq80.leveldb.DB;

/**
 * Verifies the checksum of each table's index block. The LevelDB in leveldbjni 1.8 verifies only data blocks, so with a
 * corrupt index it silently misses records, and its compactions drop them. Format: {@code doc/table_format.md} of
 * LevelDB.
 */
final class LevelDbIndexVerifier {
    private static final Pattern TABLE_NUMBER = Pattern.compile("(?md)^ (\\d+):\\d+\\['");
    private static final int FOOTER_BYTES = 48;
    private static final int PROBE_STEP_BYTES = 256 << 10;

    private LevelDbIndexVerifier() {}

    /**
     * Verifies all live tables of an open database.
     *
     * @param probeBytes how much of the data blocks to read as well. LevelDB maps its tables, so an unreadable sector
     *     would kill the process
     * @throws CorruptStoreException if a table is corrupt, is missing or cannot be read
     */
    static void check(DB db, Path directory, long probeBytes) throws IOException {
        long leftBytes = probeBytes;
        for (long table : liveTables(db)) {
            var path = directory.resolve(String.format(Locale.ROOT, "%06d.sst", table));
            try (var file = new SystemDisk().openReadOnly(path)) {
                verify(file, path, Math.min(leftBytes, file.size()));
                leftBytes -= file.size();
            } catch (NoSuchFileException e) {
                // LevelDB may have compacted the table in the meantime.
                if (liveTables(db).contains(table)) throw new CorruptStoreException(path, "the file is missing");
            }
        }
    }

    private static List<Long> liveTables(DB db) {
        return TABLE_NUMBER
                .matcher(db.getProperty("leveldb.sstables"))
                .results()
                .map(table -> Long.valueOf(table.group(1)))
                .toList();
    }

    private static void verify(DiskFile file, Path path, long probeBytes) throws ClosedByInterruptException {
        try {
            if (!isIntact(file)) throw new CorruptStoreException(path, "its index has a wrong checksum");
            for (long at = 0; at < probeBytes; at += PROBE_STEP_BYTES) read(file, at, PROBE_STEP_BYTES);
        } catch (ClosedByInterruptException e) {
            throw e;
        } catch (IOException e) {
            throw new CorruptStoreException(path, "it cannot be read: " + e.getMessage());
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
            return index.getInt(size + 1) == LevelDbLogReader.maskedCrc(index.slice(0, size + 1));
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
