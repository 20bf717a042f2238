package io.actd.cli.actdutl;

import com.google.common.io.Closer;
import io.actd.extensions.api.restore.DataDirBuilder;
import io.actd.extensions.api.tool.CommandException;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalRecovery;
import io.actd.persistence.wal.WalWriteException;
import io.actd.statemachine.snapshot.PlaceholderFile;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The files of a stopped actd member.
 *
 * @param walDir null if it is within the data directory
 */
record StoppedMember(Path dataDir, @Nullable Path walDir) {
    Path wal() {
        return walDir == null ? dataDir.resolve("member").resolve("wal") : walDir;
    }

    /** Returns the directories of its stores, the oldest first. */
    List<Path> stores() {
        return StoreDirectories.list(DataDirBuilder.ENVIRONMENT.disk(), snapDir()).stream()
                .map(snapDir()::resolve)
                .toList();
    }

    private Path snapDir() {
        return dataDir.resolve("member").resolve("snap");
    }

    /**
     * Fails if the member is running, and otherwise keeps it from opening its store until the result is closed. Writes
     * nothing.
     */
    Closeable lock() throws IOException {
        requireNotEtcd();
        var files = new ArrayList<>(DamagedWal.segments(wal()));
        if (files.isEmpty() && stores().isEmpty()) {
            throw CommandException.error(dataDir + " is not an actd data directory");
        }
        for (var store : stores()) files.addAll(DamagedFiles.list(store, "LOCK"));
        var locks = Closer.create();
        try {
            for (var file : files) {
                if (!tryLock(locks.register(FileChannel.open(file)))) {
                    throw CommandException.error("the member of " + dataDir + " is running: stop it first");
                }
            }
            return locks;
        } catch (IOException | RuntimeException e) {
            locks.close();
            throw e;
        }
    }

    private static boolean tryLock(FileChannel file) throws IOException {
        try {
            return file.tryLock(0, Long.MAX_VALUE, true) != null;
        } catch (OverlappingFileLockException heldByThisProcess) {
            return false;
        }
    }

    private void requireNotEtcd() {
        if (PlaceholderFile.isEtcdStore(DataDirBuilder.ENVIRONMENT.disk(), snapDir())) {
            throw CommandException.error(dataDir + " is the data directory of a member of etcd: use etcdutl");
        }
    }

    WalRecovery readWal() {
        var wal = wal();
        if (!Files.isDirectory(wal)) {
            throw CommandException.error(wal + " does not exist: " + dataDir + " is not an actd data directory");
        }
        requireNotEtcd();
        return readWal(wal);
    }

    /** Reads a WAL of actd or etcd without modifying it. */
    static WalRecovery readWal(Path wal) {
        try {
            return Wal.read(DataDirBuilder.ENVIRONMENT.disk(), wal);
        } catch (CorruptWalException | WalWriteException e) {
            throw CommandException.error(String.valueOf(e.getMessage()));
        }
    }

    /** Opens the member's store. The caller closes it. */
    Backend open(WalRecovery log) {
        try {
            return new StoreDirectories(BackendFactory.NATIVE, DataDirBuilder.ENVIRONMENT, snapDir())
                    .openFor(log)
                    .backend();
        } catch (UncheckedIOException e) {
            throw CommandException.error(e.getMessage() + ": if the member is running, stop it first, or use actdctl");
        }
    }
}
