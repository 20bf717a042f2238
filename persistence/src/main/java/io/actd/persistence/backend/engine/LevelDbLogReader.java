package io.actd.persistence.backend.engine;

import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.environment.Disk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the logs and manifests of LevelDB and RocksDB, to verify them before the engine opens them, or to salvage them.
 * LevelDB cannot tell a torn record from a damaged one. Without {@code paranoid_checks} it skips both, and with that
 * option it rejects both.
 *
 * <p>Each batch is synced before the next is written. A crash can therefore tear only the last batch, which the
 * member's WAL replays. If another batch starts after an invalid record, the log is corrupt. Format:
 * {@code doc/log_format.md} of LevelDB.
 */
public final class LevelDbLogReader {
    /** The size of the sequence number and the count with which each batch begins. */
    public static final int BATCH_HEADER_BYTES = Long.BYTES + Integer.BYTES;

    static final String SUFFIX = ".log";
    private static final int BLOCK_BYTES = 32 << 10;
    private static final int HEADER_BYTES = 7;
    private static final int CRC_MASK = 0xa282ead8;
    private static final int FULL = 1;
    private static final int FIRST = 2;
    private static final int LAST = 4;

    private final String name;
    private final RecordConsumer records;
    private final int maxHeadBytes;
    private final LaterRecords laterRecords;
    private final ByteArrayOutputStream head = new ByteArrayOutputStream();
    private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    private @Nullable Long firstInvalidOffset;
    private long completeBytes;

    /** Whether a record has begun, and all its fragments so far are valid. */
    private boolean inRecord;

    /** What happens to valid records that follow an invalid one. */
    private enum LaterRecords {
        REJECT,
        IGNORE,
        READ
    }

    /** Receives each complete record, or its first bytes, in little-endian order. */
    @FunctionalInterface
    public interface RecordConsumer {
        void accept(ByteBuffer head) throws IOException;
    }

    private LevelDbLogReader(String name, int maxHeadBytes, LaterRecords laterRecords, RecordConsumer records) {
        this.name = name;
        this.maxHeadBytes = maxHeadBytes;
        this.laterRecords = laterRecords;
        this.records = records;
    }

    /**
     * Verifies a log. Passes on the header of each batch before a torn one.
     *
     * @return the offset after the last complete record
     * @throws CorruptStoreException if the file is corrupt; the message has the file and the offset
     */
    static long read(Disk disk, Path path, RecordConsumer records) throws IOException {
        return new LevelDbLogReader(path.toString(), BATCH_HEADER_BYTES, LaterRecords.REJECT, records)
                .readFile(disk, path);
    }

    /**
     * Like {@link #read}, for a manifest, which has the same format. Passes on whole records.
     *
     * @param syncsEachRecord false if a record that follows an invalid one is no sign of damage
     */
    static long readWholeRecords(Disk disk, Path path, boolean syncsEachRecord, RecordConsumer records)
            throws IOException {
        var laterRecords = syncsEachRecord ? LaterRecords.REJECT : LaterRecords.IGNORE;
        return new LevelDbLogReader(path.toString(), Integer.MAX_VALUE, laterRecords, records).readFile(disk, path);
    }

    /**
     * Passes on every intact record of a damaged log, also those after the damage.
     *
     * @return the offset after the last record that precedes all damage
     */
    public static int salvage(byte[] log, RecordConsumer records) throws IOException {
        var reader = new LevelDbLogReader("the log", Integer.MAX_VALUE, LaterRecords.READ, records);
        for (int start = 0; start < log.length; start += BLOCK_BYTES) {
            int length = Math.min(BLOCK_BYTES, log.length - start);
            reader.block.clear().put(log, start, length);
            reader.readBlock(start, length);
        }
        return Math.toIntExact(reader.completeBytes);
    }

    /**
     * Returns the size of a log without the zeros by which LevelDB extends the file in advance, 64 KiB to 1 MiB at a
     * time.
     */
    static long writtenBytes(Disk disk, Path log) throws IOException {
        var block = ByteBuffer.allocate(BLOCK_BYTES);
        try (var file = disk.openReadOnly(log)) {
            for (long start = file.size() / BLOCK_BYTES * BLOCK_BYTES; start >= 0; start -= BLOCK_BYTES) {
                // A block in use starts with a header, whose last byte is a record type other than 0.
                if (file.read(block.clear().limit(HEADER_BYTES), start) < HEADER_BYTES
                        || block.get(HEADER_BYTES - 1) == 0) {
                    continue;
                }
                int end = file.read(block.clear(), start);
                while (end > 0 && block.get(end - 1) == 0) end--;
                return start + end;
            }
        }
        return 0;
    }

    private long readFile(Disk disk, Path path) throws IOException {
        try (var file = disk.openReadOnly(path)) {
            long size = file.size();
            for (long start = 0; start < size; start += BLOCK_BYTES) {
                block.clear().limit((int) Math.min(BLOCK_BYTES, size - start));
                file.readFully(block, start);
                readBlock(start, block.flip().limit());
            }
        }
        return completeBytes;
    }

    private void readBlock(long start, int length) throws IOException {
        int at = 0;
        while (at + HEADER_BYTES <= length) {
            boolean valid = isValidRecord(at, length);
            if (valid && startsBatch(at)) onRecordStart(start + at);
            inRecord &= valid;
            if (inRecord) {
                onFragment(start, at);
            } else if (firstInvalidOffset == null) {
                firstInvalidOffset = start + at;
            }
            // After an invalid record, the next one may start at any byte. A salvage does not search for it, because
            // it could take a part of a stored value for a record.
            at += valid || laterRecords == LaterRecords.READ ? HEADER_BYTES + payloadBytes(at) : 1;
        }
    }

    private void onRecordStart(long offset) throws IOException {
        if (firstInvalidOffset != null && laterRecords == LaterRecords.REJECT) {
            throw new CorruptStoreException(name + " is corrupt at byte " + firstInvalidOffset
                    + ": another batch starts after it at byte " + offset + ", so it is not a torn write");
        }
        head.reset();
        inRecord = firstInvalidOffset == null || laterRecords == LaterRecords.READ;
    }

    private void onFragment(long blockStart, int at) throws IOException {
        head.write(block.array(), at + HEADER_BYTES, Math.min(maxHeadBytes - head.size(), payloadBytes(at)));
        int type = block.get(at + 6);
        if (type != FULL && type != LAST) return;
        inRecord = false;
        if (firstInvalidOffset == null) completeBytes = blockStart + at + HEADER_BYTES + payloadBytes(at);
        records.accept(ByteBuffer.wrap(head.toByteArray()).order(ByteOrder.LITTLE_ENDIAN));
    }

    private boolean isValidRecord(int at, int length) {
        int type = block.get(at + 6);
        if (type < FULL || type > LAST || payloadBytes(at) > length - at - HEADER_BYTES) return false;
        return block.getInt(at) == maskedCrc(block.slice(at + 6, 1 + payloadBytes(at)));
    }

    /** Returns the checksum in the masked form that LevelDB stores. */
    public static int maskedCrc(ByteBuffer bytes) {
        return Integer.rotateRight(Checksum.of(bytes), 15) + CRC_MASK;
    }

    private boolean startsBatch(int at) {
        int type = block.get(at + 6);
        return type == FULL || type == FIRST;
    }

    private int payloadBytes(int at) {
        return Short.toUnsignedInt(block.getShort(at + 4));
    }
}
