package io.actd.persistence.backend.engine;

import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which logs of a database may be replayed. LevelDB and RocksDB replay every log that is not older than the
 * manifest, and notice neither a missing log nor one that does not belong there. A copy of the directory can cause
 * both:
 *
 * <ul>
 *   <li>A copy that is restored over the directory leaves later logs beside its own. It also overwrites the file
 *       {@value #RANGE_FILE}, which has the numbers of the oldest and the newest log. Logs that it excludes are
 *       deleted.
 *   <li>A copy that is taken during writes can lack a log or the end of one. The sequence numbers of the batches then
 *       have a gap, and the database is reported as corrupt.
 * </ul>
 *
 * <p>Format: {@code db/write_batch.cc} of both libraries.
 */
final class LevelDbLogs {
    private static final Logger log = LoggerFactory.getLogger(LevelDbLogs.class);
    private static final String RANGE_FILE = "LIVE-LOGS";
    private static final int RANGE_BYTES = 2 * Long.BYTES;
    private static final Pattern LOG_NAME = Pattern.compile("\\d{1,18}\\.log");

    /** The storage engines bypass the member's {@link Disk}, so their files are always on the real one. */
    private static final Disk DISK = new SystemDisk();

    private final Path directory;

    /** The manifest's log number: the tables have all records of older logs. */
    private final long firstLog;

    /** The sequence number of the last record in the tables, or in the logs that have been verified. */
    private long lastSequence;

    LevelDbLogs(Path directory, Manifest manifest) {
        this.directory = directory;
        this.firstLog = manifest.firstLog();
        this.lastSequence = manifest.lastSequence();
    }

    /** Returns the numbers of the logs in a directory, in ascending order. */
    static List<Long> list(Path directory) throws IOException {
        return DISK.list(directory).stream()
                .filter(LOG_NAME.asMatchPredicate())
                .map(name -> Long.valueOf(name.substring(0, name.indexOf('.'))))
                .sorted()
                .toList();
    }

    /** Durably records the logs of an open database. A write to a new log is durable only after this. */
    static void record(Path directory, List<Long> logs) throws IOException {
        var range = ByteBuffer.allocate(RANGE_BYTES).putLong(logs.getFirst()).putLong(logs.getLast());
        try (var file = DISK.open(directory.resolve(RANGE_FILE))) {
            file.write(range.flip(), 0); // within one sector, so it is atomic
            file.sync();
        }
    }

    /**
     * Deletes the logs that do not belong to the closed database, and returns those that remain to be replayed. The
     * first one always belongs to the manifest.
     */
    List<Long> deleteForeignLogs() throws IOException {
        var logs = list(directory).stream().filter(number -> number >= firstLog).toList();
        var file = directory.resolve(RANGE_FILE);
        if (logs.size() < 2 || !DISK.exists(file)) return logs;
        var range = ByteBuffer.wrap(DISK.readAll(file));
        if (range.remaining() != RANGE_BYTES) return logs;
        long oldest = range.getLong();
        long newest = range.getLong();
        // The range is too old if no write to these logs was synced. It is too new, and describes the foreign logs,
        // if the copy has not overwritten it.
        if (newest < logs.getFirst()) return logs;
        long last = oldest > logs.getFirst() ? logs.getFirst() : newest;
        for (long number : logs) {
            if (number <= last) continue;
            log.warn("deleting {}, which was written after the other files of its database", path(number));
            DISK.delete(path(number));
        }
        DISK.syncDirectory(directory);
        return logs.stream().filter(number -> number <= last).toList();
    }

    /**
     * Verifies these logs, and returns the size of each without a torn batch.
     *
     * @throws CorruptStoreException if one is damaged, or records are missing between them
     */
    Map<Path, Long> verify(List<Long> logs, StorageEngine engine) throws IOException {
        var sizes = new HashMap<Path, Long>();
        // LevelDB's manifest also counts records that are only in a log, but it always names a log that existed.
        boolean lacksFirst = engine == StorageEngine.LEVELDB && firstLog > 0 && !logs.contains(firstLog);
        for (long number : logs) {
            long completeBytes = LevelDbLogReader.read(DISK, path(number), batch -> {
                long sequence = batch.getLong();
                if (lacksFirst || sequence > lastSequence + 1) {
                    throw new CorruptStoreException(directory, "the records before " + path(number) + " are missing");
                }
                lastSequence = sequence + batch.getInt() - 1;
            });
            sizes.put(path(number), completeBytes);
        }
        return sizes;
    }

    private Path path(long number) {
        return directory.resolve(String.format(Locale.ROOT, "%06d.log", number));
    }
}
