package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.restore.WalTail;
import io.actd.persistence.state.ConsistentIndex;
import io.actd.persistence.wal.WalRecovery;
import io.actd.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Converts the files of an etcd member to an actd data directory: all records of its store, and the WAL entries that
 * the store has not applied (spec FM-84). etcd's files are neither locked nor modified.
 *
 * @param walDir null if it is within the data directory
 */
record Importer(Path dataDir, @Nullable Path walDir) {
    /** Returns the index of the last entry in the store. */
    long writeTo(Path target) throws IOException {
        var wal = walDir == null ? dataDir.resolve("member").resolve("wal") : walDir;
        if (!Files.isDirectory(wal))
            throw CommandException.error(wal + " does not exist: " + dataDir + " is not an etcd data directory");
        if (Files.isDirectory(dataDir.resolve("member/snap/db"))) {
            throw CommandException.error(dataDir + " is a data directory of actd: expected one of etcd");
        }
        try (var created = DataDirBuilder.begin(target, null)) {
            SnapshotMetadata snapshotMetadata;
            try (var etcd = StoreFile.open(store(StoppedMember.readWal(wal)));
                    var store = created.newStore()) {
                etcd.read("importing", store::put);
                snapshotMetadata = store.finish();
                if (!etcd.file().isUnchanged()) throw modifiedDuringImport();
            }
            // If etcd is running, its WAL may have grown since the first read, which is harmless.
            var log = StoppedMember.readWal(wal);
            if (log.snapshot().index() > snapshotMetadata.index()) throw modifiedDuringImport();
            created.finish(snapshotMetadata, WalTail.after(snapshotMetadata.index(), log), null);
            return snapshotMetadata.index();
        }
    }

    private CommandException modifiedDuringImport() {
        return CommandException.error(
                dataDir + " was modified during the import: stop etcd or its clients, and try again");
    }

    /** Returns {@code db}, or the leader's snapshot if etcd stopped while installing it (spec FM-46). */
    private Path store(WalRecovery log) throws IOException {
        var snap = dataDir.resolve("member").resolve("snap");
        var own = snap.resolve("db");
        var received = snap.resolve("%016x.snap.db".formatted(log.snapshot().index()));
        return Files.exists(received) && appliedIndex(own) < log.snapshot().index() ? received : own;
    }

    private static long appliedIndex(Path db) throws IOException {
        var index = new long[1];
        try (var store = StoreFile.open(db)) {
            store.readBucket("meta", (key, value) -> {
                if (ConsistentIndex.isIndex(Bucket.META, key))
                    index[0] = ByteBuffer.wrap(value).getLong();
            });
        }
        return index[0];
    }
}
