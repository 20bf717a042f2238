package io.actd.extensions.api.restore;

import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.TempDirectory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MarkerFile;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.restore.StoreBuilder;
import io.actd.statemachine.restore.WalTail;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds a data directory under a temporary name, and renames it once it is complete and durable. Closing the builder
 * earlier removes it, and so does a signal that ends the JVM. The next attempt removes any files that a killed process
 * has left.
 */
public final class DataDirBuilder implements AutoCloseable {
    public static final Environment ENVIRONMENT = new Environment(
            Clock.system(),
            new SystemDisk(),
            new SecureRandom(),
            new Failpoints(),
            MemoryBudgets.ofHeap(Runtime.getRuntime().maxMemory()),
            System.err::println);

    private static final String TEMP_SUFFIX = ".part";

    private final Path dataDir;
    private final Path tempDir;
    private final @Nullable Path walDir;
    private final Thread cleanup = new Thread(this::abort);
    private boolean aborted;
    private boolean restored;
    private boolean finished;

    private DataDirBuilder(Path dataDir, @Nullable Path walDir) {
        this.dataDir = dataDir.toAbsolutePath().normalize();
        this.tempDir = tempPath(this.dataDir);
        this.walDir = walDir == null ? null : walDir.toAbsolutePath().normalize();
    }

    public static Path tempPath(Path path) {
        return path.resolveSibling(path.getFileName() + TEMP_SUFFIX);
    }

    /**
     * Starts a new directory; fails if {@code dataDir} is not empty.
     *
     * @param walDir the WAL directory; null to put the WAL in the data directory
     */
    public static DataDirBuilder begin(Path dataDir, @Nullable Path walDir) throws IOException {
        var disk = ENVIRONMENT.disk();
        if (disk.exists(dataDir)
                && (!dataDir.toFile().isDirectory() || !disk.list(dataDir).isEmpty())) {
            throw CommandException.error("data-dir \"" + dataDir + "\" not empty or could not be read");
        }
        if (walDir != null && disk.exists(walDir)) throw CommandException.error("wal-dir \"" + walDir + "\" exists");
        var created = new DataDirBuilder(dataDir, walDir);
        created.deleteTempFiles();
        disk.createDirectories(created.snapDir());
        Runtime.getRuntime().addShutdownHook(created.cleanup);
        return created;
    }

    public Path snapDir() {
        return tempDir.resolve("member").resolve("snap");
    }

    /** Creates an empty actd store in {@link #snapDir}. */
    public StoreBuilder newStore() throws IOException {
        return new StoreBuilder(ENVIRONMENT, snapDir(), Optional.empty());
    }

    /** Records the members for which the directory is restored. */
    void markRestored(MarkerFile.Members members) {
        MarkerFile.RESTORED.write(ENVIRONMENT, tempDir, members);
        restored = true;
    }

    /**
     * Writes the WAL, syncs everything, and renames the directory to its final name.
     *
     * @param snapshotMetadata the last entry that the store has applied
     * @param incarnation the cluster incarnation; null if the directory is for etcd
     */
    public synchronized void finish(SnapshotMetadata snapshotMetadata, WalTail log, @Nullable Incarnation incarnation)
            throws IOException {
        if (aborted) throw new InterruptedIOException("interrupted");
        var disk = ENVIRONMENT.disk();
        var defaultWal = tempDir.resolve("member").resolve("wal");
        var newWal = walDir == null ? defaultWal : tempPath(walDir);
        log.writeTo(ENVIRONMENT, newWal, snapshotMetadata, incarnation);
        // The first start recognizes a separate WAL by this copy of its identity.
        if (restored && walDir != null) {
            DiskIdentity.of(ENVIRONMENT, newWal).withLog(log.owner().clusterId(), ENVIRONMENT, defaultWal);
        }
        disk.syncDirectory(snapDir());
        disk.syncDirectory(tempDir.resolve("member"));
        disk.syncDirectory(tempDir);
        disk.rename(tempDir, dataDir);
        disk.syncDirectory(dataDir.resolveSibling("."));
        // If the process is killed between the two renames, no member starts with only a store or only a WAL.
        if (walDir != null) {
            disk.rename(newWal, walDir);
            disk.syncDirectory(walDir.resolveSibling("."));
        }
        finished = true;
    }

    private void deleteTempFiles() throws IOException {
        ENVIRONMENT.disk().delete(tempDir);
        if (walDir != null) ENVIRONMENT.disk().delete(tempPath(walDir));
    }

    /** The store may come from an encrypted backup, so no part of it may stay behind. */
    private synchronized void abort() {
        aborted = true;
        try {
            if (!finished) TempDirectory.deleteInUse(tempDir);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void close() throws IOException {
        if (!finished) deleteTempFiles();
        try {
            Runtime.getRuntime().removeShutdownHook(cleanup);
        } catch (IllegalStateException e) {
            // the JVM is exiting
        }
    }
}
