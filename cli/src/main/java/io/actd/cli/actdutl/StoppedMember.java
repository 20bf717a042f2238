package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendFactory;
import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalRecovery;
import io.actd.persistence.wal.WalWriteException;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The files of a stopped actd member.
 *
 * @param walDir null if it is within the data directory
 */
record StoppedMember(Path dataDir, @Nullable Path walDir) {
    WalRecovery readWal() {
        var wal = walDir == null ? dataDir.resolve("member").resolve("wal") : walDir;
        if (!Files.isDirectory(wal)) {
            throw CommandException.error(wal + " does not exist: " + dataDir + " is not an actd data directory");
        }
        if (Files.isRegularFile(dataDir.resolve("member").resolve("snap").resolve("db"))) {
            throw CommandException.error(dataDir + " is the data directory of a member of etcd: use etcdutl");
        }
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
        var snap = dataDir.resolve("member").resolve("snap");
        try {
            return new StoreDirectories(BackendFactory.NATIVE, DataDirBuilder.ENVIRONMENT, snap)
                    .openFor(log)
                    .backend();
        } catch (UncheckedIOException e) {
            throw CommandException.error(e.getMessage() + ": if the member is running, stop it first, or use actdctl");
        }
    }
}
