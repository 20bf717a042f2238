package io.actd.cli.actdutl;

import static io.actd.extensions.api.restore.DataDirBuilder.ENVIRONMENT;

import io.actd.extensions.api.restore.DataDirBuilder;
import io.actd.extensions.api.restore.StoreFile;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.mvcc.checkpoint.StrayRecords;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.space.StoreSpace;
import io.actd.raft.Entry;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.kv.RevisionJump;
import io.actd.statemachine.restore.WalTail;
import io.actd.statemachine.snapshot.BoltSnapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Converts the files of a stopped actd member to an etcd data directory; the inverse of {@link Importer}.
 *
 * @param walDir null if it is within the data directory
 */
record Exporter(Path dataDir, @Nullable Path walDir) {
    // The fields of a command that only actd has. etcd may ignore those that do not change its effect.
    private static final int FIRST_ACTD_FIELD = 200;
    private static final int LAST_ACTD_FIELD = 299;

    /**
     * @param index the last entry in the store
     * @param omitted describes each kind of state that the store has and etcd cannot keep
     */
    record Result(long index, List<String> omitted) {}

    Result writeTo(Path target) throws IOException {
        var member = new StoppedMember(dataDir, walDir);
        try (var created = DataDirBuilder.begin(target, null)) {
            var log = member.readWal();
            try (var backend = member.open(log)) {
                if (backend.get(Bucket.META, RevisionJump.PENDING) != null) {
                    throw CommandException.error("the revision of this restored member has not jumped yet:"
                            + " start its cluster once, or restore it with --bump-revision");
                }
                var snapshotMetadata = snapshotMetadata(backend);
                var rest = WalTail.after(snapshotMetadata.index(), log);
                boolean hasQuotas = StoreFile.BUCKETS.stream()
                        .anyMatch(named -> named.name().equals("quotas") && hasRecords(backend, named.bucket()));
                for (var entry : rest.entries()) requireKnownToEtcd(entry, hasQuotas);
                StrayRecords.delete(new BufferedBackend(backend, ENVIRONMENT.failpoints()), ENVIRONMENT);
                write(backend, created.snapDir().resolve("db"));
                created.finish(snapshotMetadata, rest, null);
                return new Result(snapshotMetadata.index(), omitted(backend));
            }
        }
    }

    private static SnapshotMetadata snapshotMetadata(Backend backend) {
        try (var view = backend.view()) {
            return ConsistentIndex.read(view);
        }
    }

    private static boolean hasRecords(Backend backend, Bucket bucket) {
        try (var records = backend.scan(bucket, new byte[0], null)) {
            return records.next();
        }
    }

    private static List<String> omitted(Backend backend) {
        var omitted = StoreFile.BUCKETS.stream()
                .filter(named -> !named.bucket().isEtcd() && hasRecords(backend, named.bucket()))
                .map(NamedBucket::lostInExport)
                .collect(Collectors.toCollection(ArrayList::new));
        long jump = RevisionJumps.decode(backend.get(Bucket.META, RevisionJumps.RECORD))
                .lastEndUpTo(Long.MAX_VALUE);
        if (jump > RevisionRecords.decodeRevision(backend.get(Bucket.META, RevisionRecords.SCHEDULED))) {
            omitted.add("the revisions that a recovery has lost: etcd accepts them until you compact at " + jump);
        }
        return omitted;
    }

    private static void requireKnownToEtcd(Entry entry, boolean hasQuotas) {
        var feature = actdFeature(entry, hasQuotas);
        if (feature == null) return;
        throw CommandException.error("entry " + entry.index() + " of the log " + feature + ", which etcd"
                + " does not support: restart the member, and stop it once the entry is applied");
    }

    /** Describes why etcd would apply an entry differently; null if it would not. */
    static @Nullable String actdFeature(Entry entry, boolean hasQuotas) {
        if (entry.type() == Entry.Type.CONF_CHANGE) {
            if (ConfChanges.isAutomatic(entry.payload().bytes())) return "is a change of managed membership";
            return ConfChanges.isReplacement(entry.payload().bytes()) ? "replaces a member whose disk was lost" : null;
        }
        var command = CommandPayload.decode(entry.payload());
        for (var field : command.toBuilder()
                .clearUnixMillis()
                .clearLeaseGrantIds()
                .clearQuotaDefaults()
                .clearClientHash()
                .getAllFields()
                .keySet()) {
            if (field.getNumber() >= FIRST_ACTD_FIELD && field.getNumber() <= LAST_ACTD_FIELD) {
                return "uses " + field.getName();
            }
        }
        return hasQuotas && (command.hasPut() || command.hasTxn() || command.hasLeaseGrant())
                ? "is subject to prefix quotas"
                : null;
    }

    /** Reads all revisions to measure them, and then starts a snapshot of etcd's buckets. */
    private static BoltSnapshot measure(Backend backend) {
        long records = 0;
        long bytes = 0;
        try (var progress = new ProgressBar("measuring", backend.sizeBytes());
                var all = backend.scan(Bucket.KEY, new byte[0], null)) {
            for (; all.next(); records++) {
                bytes += all.key().length + all.value().length;
                progress.add(all.value().length);
            }
        }
        return BoltSnapshot.of(new StoreSpace.FlushedView(backend.view(), records, bytes), NamedBucket.ETCD);
    }

    private static void write(Backend backend, Path file) throws IOException {
        try (var image = measure(backend);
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
