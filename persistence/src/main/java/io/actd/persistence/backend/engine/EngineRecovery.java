package io.actd.persistence.backend.engine;

import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;

/**
 * Cuts off what a power loss has left after the synced end of a database's files, because the engines take it for
 * damage. That is a torn record of the manifest or of a log, or the zeros after a table or {@code CURRENT}. LevelDB
 * extends each file in advance, and does not sync the truncation with which it closes the file.
 *
 * <p>No file is cut unless the manifest and all logs have passed their checks, so a damaged database is refused at
 * every start. The engines themselves delete the tables and manifests that they have not finished.
 */
final class EngineRecovery {
    /** The storage engines bypass the member's {@link Disk}, so their files are always on the real one. */
    private static final Disk DISK = new SystemDisk();

    private EngineRecovery() {}

    /**
     * Prepares a closed database for its engine, and returns its tables. There are none if it does not exist yet.
     *
     * @throws CorruptStoreException if the database is corrupt
     * @throws IOException if it is open in another process or cannot be read
     */
    static List<Manifest.Table> prepare(Path directory, StorageEngine engine) throws IOException {
        if (StorageEngine.of(directory).isEmpty()) return List.of();
        try (var lock = DISK.open(directory.resolve("LOCK"))) {
            if (!lock.tryLock()) throw new IOException(directory + " is locked by another process");
            var manifest = Manifest.read(DISK, directory, engine);
            var logs = new LevelDbLogs(directory, manifest);
            var replayed = logs.deleteForeignLogs();
            if (manifest.completeBytes() < sizeOf(manifest.path())) manifest.requireRestIsUnused(DISK, replayed);

            var sizes = new HashMap<>(logs.verify(replayed, engine));
            sizes.put(manifest.path(), manifest.completeBytes());
            long currentBytes = (manifest.path().getFileName() + "\n").length();
            sizes.put(directory.resolve("CURRENT"), currentBytes);
            for (var table : manifest.tables()) sizes.put(table.path(), table.sizeBytes());
            for (var file : sizes.entrySet()) cut(file.getKey(), file.getValue());
            return List.copyOf(manifest.tables());
        }
    }

    /** Returns 0 for a missing file, which the engine reports. */
    private static long sizeOf(Path path) {
        return path.toFile().length();
    }

    private static void cut(Path path, long sizeBytes) throws IOException {
        if (sizeOf(path) <= sizeBytes) return;
        try (var file = DISK.open(path)) {
            file.truncate(sizeBytes);
        }
    }
}
