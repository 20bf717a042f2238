package io.actd.extensions.standby;

import io.actd.grpc.client.Snapshots;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;

/** A snapshot of the source in a temporary file, which closing deletes. Blocking I/O. */
record SourceSnapshot(LocalMember member, Path path) implements Closeable {
    private static final Duration CHUNK_TIMEOUT = Duration.ofSeconds(30);

    /** @param progress receives a line every few seconds, and may throw to end the download */
    static SourceSnapshot download(LocalMember member, SourceClient source, Consumer<String> progress)
            throws IOException {
        var directory = StoreReset.workDirectory(member.opened.config());
        member.environment.disk().createDirectories(directory);
        var snapshot = new SourceSnapshot(member, directory.resolve(UUID.randomUUID() + ".db"));
        try {
            Snapshots.save(source.client(), snapshot.path, CHUNK_TIMEOUT.toNanos(), bytes -> {
                member.checks.requireDiskSpace(bytes);
                return new ProgressReporter(
                        member.environment.clock(),
                        "downloading a snapshot of the source",
                        ProgressReporter.Unit.BYTES,
                        bytes,
                        progress)::add;
            });
            return snapshot;
        } catch (IOException | RuntimeException e) {
            snapshot.close();
            throw e;
        }
    }

    /** Passes on the records of a bucket in order. The consumer may start another read. */
    void read(Bucket bucket, BoltFile.RecordConsumer records) throws IOException {
        try (var file = BoltFile.open(path)) {
            file.read(RecordCodec.text(bucket.etcdName()), records);
        }
    }

    /** Returns the compacted revision, or -1 if there is none. */
    long compactedRevision() throws IOException {
        var latest = new LongAccumulator(Math::max, -1);
        read(Bucket.META, (key, value) -> latest.accumulate(RevisionRecords.compactedRevision(key, value)));
        return latest.get();
    }

    /** Returns the update that copies the users and roles (spec FM-71). */
    StandbyUpdate.Builder users() throws IOException {
        var users = StandbyUpdate.Users.newBuilder().setRevision(1);
        read(Bucket.AUTH, (key, value) -> {
            var name = RecordCodec.text(key);
            if (name.equals("authEnabled")) users.setEnabled(Arrays.equals(value, new byte[] {1}));
            if (name.equals("authRevision")) users.setRevision(RecordCodec.uint64(value));
        });
        var bytes = new AtomicLong();
        for (var bucket : List.of(Bucket.AUTH_USERS, Bucket.AUTH_ROLES)) {
            read(bucket, (key, value) -> bytes.addAndGet(value.length));
        }
        member.checks.requireEntrySize("users and roles", bytes.get());
        read(Bucket.AUTH_USERS, (key, value) -> users.addUsers(User.parseFrom(value)));
        read(Bucket.AUTH_ROLES, (key, value) -> users.addRoles(Role.parseFrom(value)));
        member.checks.requireRoom(users.build());
        return StandbyUpdate.newBuilder().setUsers(users);
    }

    @Override
    public void close() throws IOException {
        member.environment.disk().delete(path);
    }
}
