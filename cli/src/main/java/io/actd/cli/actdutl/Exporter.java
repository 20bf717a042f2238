package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.ProgressBar;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.restore.WalTail;
import io.actd.persistence.snapshot.BoltSnapshot;
import io.actd.persistence.state.ConfChanges;
import io.actd.persistence.state.ConsistentIndexReader;
import io.actd.raft.Entry;
import io.actd.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Converts the files of a stopped actd member to an etcd data directory; the inverse of {@link Importer}.
 *
 * @param walDir null if it is within the data directory
 */
record Exporter(Path dataDir, @Nullable Path walDir) {
    /** Returns the index of the last entry in the store. */
    long writeTo(Path target) throws IOException {
        var member = new StoppedMember(dataDir, walDir);
        try (var created = DataDirBuilder.begin(target, null)) {
            var log = member.readWal();
            try (var backend = member.open(log)) {
                var snapshotMetadata = snapshotMetadata(backend);
                var rest = WalTail.after(snapshotMetadata.index(), log);
                for (var entry : rest.entries()) requireKnownToEtcd(entry);
                write(backend, created.snapDir().resolve("db"));
                created.finish(snapshotMetadata, rest, null);
                return snapshotMetadata.index();
            }
        }
    }

    private static SnapshotMetadata snapshotMetadata(Backend backend) {
        try (var view = backend.view()) {
            return ConsistentIndexReader.of(view);
        }
    }

    private void requireKnownToEtcd(Entry entry) {
        if (entry.type() == Entry.Type.CONF_CHANGE
                && ConfChanges.isReplacement(entry.payload().bytes())) {
            throw CommandException.error(
                    "entry " + entry.index() + " of the log replaces a member whose disk was lost, which etcd"
                            + " does not support: restart the member, and stop it once the entry is applied");
        }
    }

    private static void write(Backend backend, Path file) throws IOException {
        try (var image = BoltSnapshot.of(backend);
                var progress = new ProgressBar("exporting", image.sizeBytes());
                var out = FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW)) {
            // Omits the trailing checksum, which only snapshots have.
            for (long left = image.sizeBytes(); left > 0; ) {
                var part = image.next();
                if (part == null) throw new IllegalStateException("the bbolt image is truncated");
                for (var bytes = ByteBuffer.wrap(part.bytes()); bytes.hasRemaining(); ) out.write(bytes);
                left = part.remainingBytes();
                progress.add(part.bytes().length);
            }
            out.force(true);
        }
    }
}
