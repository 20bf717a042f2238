package io.actd.persistence.backend.engine;

import com.google.protobuf.CodedInputStream;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.environment.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * What the manifest of a closed database says, up to its first invalid record. Format: {@code db/version_edit.cc} of
 * LevelDB and of RocksDB.
 */
final class Manifest {
    private static final Pattern CURRENT = Pattern.compile("(MANIFEST-\\d+)\n");

    // The tags of the fields of a record.
    private static final int COMPARATOR = 1;
    private static final int LOG_NUMBER = 2;
    private static final int NEXT_FILE_NUMBER = 3;
    private static final int LAST_SEQUENCE = 4;
    private static final int COMPACTION_POINTER = 5;
    private static final int DELETED_TABLE = 6;
    private static final int NEW_TABLE = 7;
    private static final int PREVIOUS_LOG_NUMBER = 9;
    private static final int ROCKSDB_MIN_LOG_NUMBER = 10;
    private static final int ROCKSDB_NEW_TABLE = 103;
    private static final int ROCKSDB_MAX_COLUMN_FAMILY = 203;
    /** Is set in the tags of RocksDB's fields that begin with their length. */
    private static final int ROCKSDB_SKIPPABLE = 1 << 13;

    private static final int ROCKSDB_END_OF_TABLE = 1;

    /** A live table. Its keys have the prefix of their bucket, and no sequence number. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Table(Path path, int level, long sizeBytes, byte[] firstKey, byte[] lastKey) {}

    private final Path directory;
    private final Path path;
    private final Map<Long, Table> tables = new TreeMap<>();
    private long completeBytes;
    private long firstLog;
    private long lastSequence;

    /** The lowest file number that was unused when {@link #firstLog} was recorded, or 0 if that is unknown. */
    private long unusedNumber;

    private Manifest(Path directory, Path path) {
        this.directory = directory;
        this.path = path;
    }

    /**
     * Reads the manifest that the file {@code CURRENT} names.
     *
     * @throws CorruptStoreException if it is missing, or has damage that no power loss explains
     */
    static Manifest read(Disk disk, Path directory, StorageEngine engine) throws IOException {
        var current = CURRENT.matcher(RecordCodec.text(disk.readAll(directory.resolve("CURRENT"))));
        if (!current.lookingAt() || !disk.exists(directory.resolve(current.group(1)))) {
            throw new CorruptStoreException(directory, "its manifest is missing");
        }
        var manifest = new Manifest(directory, directory.resolve(current.group(1)));
        // RocksDB may sync several records at once, so an intact record can follow a torn one.
        boolean syncsEachRecord = engine == StorageEngine.LEVELDB;
        manifest.completeBytes =
                LevelDbLogReader.readWholeRecords(disk, manifest.path, syncsEachRecord, manifest::readRecord);
        return manifest;
    }

    Path path() {
        return path;
    }

    /** Returns the offset after the last record that was read. */
    long completeBytes() {
        return completeBytes;
    }

    /** Returns the number below which all logs have their records in the tables. */
    long firstLog() {
        return firstLog;
    }

    /** Returns the sequence number of the last record in the tables. LevelDB also counts those in a log. */
    long lastSequence() {
        return lastSequence;
    }

    Collection<Table> tables() {
        return tables.values();
    }

    /**
     * Checks that the database does not depend on what follows the complete records. An engine deletes the logs and
     * tables that a record replaces only after it has synced that record. If one is gone, the record was not torn, but
     * damaged later.
     *
     * @param logs the logs from {@link #firstLog} on, in ascending order
     * @throws CorruptStoreException if it depends on the rest
     */
    void requireRestIsUnused(Disk disk, List<Long> logs) {
        // After a start, RocksDB records only a lower bound for the number of the log that it has just created.
        boolean hasFirstLog = logs.isEmpty() || logs.getFirst() == firstLog || logs.getFirst() < unusedNumber;
        boolean hasTables = tables().stream().allMatch(table -> disk.exists(table.path));
        if (!hasRecordsOfStart(disk) || !hasFirstLog || !hasTables) {
            throw new CorruptStoreException(path + " is corrupt at byte " + completeBytes
                    + ", or files are missing: the records before that byte need a log or a table that is gone");
        }
    }

    /**
     * The records that begin a manifest are synced before {@code CURRENT} names it, and have the number of the first
     * log after the tables. Only a new database of RocksDB has no such number, and it has no older table either.
     */
    private boolean hasRecordsOfStart(Disk disk) {
        if (firstLog > 0) return true;
        return unusedNumber > 0
                && LongStream.range(0, unusedNumber).noneMatch(number -> disk.exists(tablePath(number)));
    }

    private void readRecord(ByteBuffer record) throws IOException {
        var in = CodedInputStream.newInstance(record);
        long logNumber = 0;
        long nextFileNumber = 0;
        for (boolean known = true; known && !in.isAtEnd(); ) {
            int tag = in.readUInt32();
            switch (tag) {
                case LOG_NUMBER -> logNumber = in.readUInt64();
                case NEXT_FILE_NUMBER -> nextFileNumber = in.readUInt64();
                case LAST_SEQUENCE -> lastSequence = Math.max(lastSequence, in.readUInt64());
                case DELETED_TABLE, NEW_TABLE, ROCKSDB_NEW_TABLE -> readTable(tag, in);
                default -> known = skip(tag, in);
            }
        }
        if (logNumber > firstLog || firstLog == 0) {
            firstLog = logNumber;
            unusedNumber = nextFileNumber;
        }
    }

    private void readTable(int tag, CodedInputStream in) throws IOException {
        int level = in.readUInt32();
        long number = in.readUInt64();
        if (tag == DELETED_TABLE) {
            tables.remove(number);
            return;
        }
        tables.put(number, new Table(tablePath(number), level, in.readUInt64(), readKey(in), readKey(in)));
        if (tag == ROCKSDB_NEW_TABLE) {
            in.readUInt64(); // the first and the last sequence number
            in.readUInt64();
            while (in.readUInt32() != ROCKSDB_END_OF_TABLE) in.readBytes();
        }
    }

    private Path tablePath(long number) {
        return directory.resolve(String.format(Locale.ROOT, "%06d.sst", number));
    }

    private static byte[] readKey(CodedInputStream in) throws IOException {
        var key = in.readByteArray();
        return Arrays.copyOf(key, key.length - Long.BYTES); // the type and the sequence number follow
    }

    /** Returns false for an unknown field, after which the rest of the record cannot be read. */
    private static boolean skip(int tag, CodedInputStream in) throws IOException {
        switch (tag) {
            case COMPARATOR -> in.readBytes();
            case PREVIOUS_LOG_NUMBER, ROCKSDB_MIN_LOG_NUMBER, ROCKSDB_MAX_COLUMN_FAMILY -> in.readUInt64();
            case COMPACTION_POINTER -> {
                in.readUInt32();
                in.readBytes();
            }
            default -> {
                if ((tag & ROCKSDB_SKIPPABLE) == 0) return false;
                in.readBytes();
            }
        }
        return true;
    }
}
