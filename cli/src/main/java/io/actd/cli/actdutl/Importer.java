package io.actd.cli.actdutl;

import io.actd.extensions.api.restore.DataDirBuilder;
import io.actd.extensions.api.restore.StoreFile;
import io.actd.extensions.api.tool.CommandException;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.wal.WalRecovery;
import io.actd.protocol.api.Member;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.restore.EtcdStore;
import io.actd.statemachine.restore.WalTail;
import io.actd.statemachine.snapshot.PlaceholderFile;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Converts the files of an etcd member to an actd data directory: all records of its store, and the WAL entries that
 * the store has not applied (spec FM-84). etcd's files are neither locked nor modified.
 *
 * @param walDir null if it is within the data directory
 */
record Importer(Path dataDir, @Nullable Path walDir) {
    /**
     * Returns the index of the last entry in the store.
     *
     * @param beforeWriting receives the members that the new directory will have
     */
    long writeTo(Path target, Consumer<List<Member>> beforeWriting, Consumer<String> warnings) throws IOException {
        var wal = walDir == null ? dataDir.resolve("member").resolve("wal") : walDir;
        if (!Files.isDirectory(wal)) {
            throw CommandException.error(wal + " does not exist: " + dataDir + " is not an etcd data directory");
        }
        var disk = DataDirBuilder.ENVIRONMENT.disk();
        if (!PlaceholderFile.isEtcdStore(disk, snapDir())
                && !StoreDirectories.list(disk, snapDir()).isEmpty()) {
            throw CommandException.error(dataDir + " is a data directory of actd: expected one of etcd");
        }
        try (var etcd = StoreFile.open(store(StoppedMember.readWal(wal)))) {
            var derived = EtcdStore.read(disk, etcd.file(), snapDir(), readWal(wal, etcd));
            beforeWriting.accept(derived.members());
            try (var created = DataDirBuilder.begin(target, null)) {
                SnapshotMetadata applied;
                try (var store = created.newStore()) {
                    etcd.read("importing", store::put);
                    applied = derived.finish(store);
                    store.alarmWarnings().forEach(warnings);
                }
                // If etcd is running, its WAL may have grown since the first read, which is harmless.
                var tail = WalTail.after(applied.index(), readWal(wal, etcd));
                created.finish(
                        applied,
                        tail.inRecoveryTerm(DataDirBuilder.ENVIRONMENT.clock()),
                        Incarnation.ofClusterId(tail.owner().clusterId()));
                return applied.index();
            }
        }
    }

    private WalRecovery readWal(Path wal, StoreFile etcd) throws IOException {
        var log = StoppedMember.readWal(wal);
        if (etcd.file().isUnchanged()) return log;
        throw CommandException.error(
                dataDir + " was modified during the import: stop etcd or its clients, and try again");
    }

    private Path snapDir() {
        return dataDir.resolve("member").resolve("snap");
    }

    /** Returns {@code db}, or the leader's snapshot if etcd stopped while installing it (spec FM-46). */
    private Path store(WalRecovery log) throws IOException {
        var own = snapDir().resolve("db");
        var received =
                snapDir().resolve("%016x.snap.db".formatted(log.snapshot().index()));
        if (!Files.exists(received)) return own;
        try (var store = StoreFile.open(own)) {
            return EtcdStore.appliedIndex(store.file()) < log.snapshot().index() ? received : own;
        }
    }
}
