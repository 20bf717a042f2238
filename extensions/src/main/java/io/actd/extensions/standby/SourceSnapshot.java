package io.actd.extensions.standby;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.actd.extensions.standby.source.Sender;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.SnapshotResponse;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import io.actd.statemachine.snapshot.TemporarySnapshot;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A snapshot of the source in a temporary file, which closing deletes. Confined to the actor of an {@link Attempt}. */
final class SourceSnapshot implements Closeable {
    private static final Duration MAX_SILENCE = Duration.ofSeconds(30);

    private final LocalMember member;
    private final Consumer<String> progress;
    private final TemporarySnapshot file;
    private final Hasher sha256 = Hashing.sha256().newHasher();
    private @Nullable ProgressReporter download;

    /** The last chunk of a snapshot is the checksum of all earlier ones. */
    private ByteString lastChunk = ByteString.EMPTY;

    private SourceSnapshot(LocalMember member, Consumer<String> progress) {
        this.member = member;
        this.progress = progress;
        var directory = StandbyReset.workDirectory(member.opened.dataDir());
        this.file = new TemporarySnapshot(
                member.environment, directory, Long.toHexString(member.api.nextRequestId()) + ".db");
    }

    /**
     * Downloads a snapshot, and deletes it when the stage of {@code body} has completed.
     *
     * @param progress receives a line every few seconds
     */
    static <T> CompletionStage<T> using(
            Attempt attempt,
            SourceMember from,
            Consumer<String> progress,
            Function<SourceSnapshot, CompletionStage<T>> body) {
        return from.standby()
                .thenCompose(sender ->
                        attempt.using(new SourceSnapshot(attempt.member, progress), snapshot -> snapshot.download(
                                        attempt, from, sender)
                                .thenCompose(done -> body.apply(snapshot))));
    }

    private CompletionStage<Void> download(Attempt attempt, SourceMember from, Sender sender) {
        return attempt.using(from.transport().connect(from.url()), connection -> {
            var stream = connection.open(MaintenanceGrpc.getSnapshotMethod(), sender);
            var reader = new ResponseReader(attempt, stream, new ResponseDecoder(0, length -> {}));
            reader.send(SnapshotRequest.getDefaultInstance(), true);
            var received = attempt.repeat(() -> {
                        while (reader.next() instanceof ResponseDecoder.End(var response)) {
                            append(ResponseDecoder.parse(SnapshotResponse.parser(), response));
                        }
                        return reader.fill();
                    })
                    .toCompletableFuture();
            attempt.checkEvery(StandbyTask.MIN_PAUSE, () -> {
                if (received.isDone()) return false;
                StandbyException.throwIf(
                        reader.silence().compareTo(MAX_SILENCE) > 0, "the snapshot of the source has stalled");
                return true;
            });
            return received.thenRun(() -> StandbyException.throwIf(
                    !Arrays.equals(lastChunk.toByteArray(), sha256.hash().asBytes()),
                    "the snapshot of the source is incomplete, or its checksum is wrong"));
        });
    }

    private void append(SnapshotResponse chunk) {
        var bytes = chunk.getBlob();
        if (download == null) {
            long total = chunk.getRemainingBytes() + bytes.size();
            member.checks.requireDiskSpace(total);
            download = reporter("downloading a snapshot of the source", total);
        }
        sha256.putBytes(lastChunk.asReadOnlyByteBuffer());
        lastChunk = bytes;
        file.append(bytes);
        download.add(bytes.size());
    }

    private ProgressReporter reporter(String label, long totalBytes) {
        return new ProgressReporter(
                member.environment.clock(), label, ProgressReporter.Unit.BYTES, totalBytes, progress);
    }

    /** Returns a reporter for the bytes of the records that have been read. */
    ProgressReporter startLoading() {
        return reporter("loading the snapshot of the source", file.sizeBytes());
    }

    /** Returns the records of a bucket in order. Several cursors may be in use at a time. */
    TemporarySnapshot.Records records(Bucket bucket) {
        return file.records(bucket);
    }

    /** Returns the compacted revision, or -1 if there is none. */
    long compactedRevision() {
        return file.compactedRevision();
    }

    /** Returns the update that copies the users and roles (spec FM-71). */
    StandbyUpdate.Builder users() {
        var users = StandbyUpdate.Users.newBuilder().setRevision(1);
        file.read(Bucket.AUTH, (key, value) -> {
            var name = RecordCodec.text(key);
            if (name.equals("authEnabled")) users.setEnabled(Arrays.equals(value, new byte[] {1}));
            if (name.equals("authRevision")) users.setRevision(RecordCodec.uint64(value));
        });
        var bytes = new AtomicLong();
        for (var bucket : List.of(Bucket.AUTH_USERS, Bucket.AUTH_ROLES)) {
            file.read(bucket, (key, value) -> bytes.addAndGet(value.length));
        }
        member.checks.requireEntrySize("users and roles", bytes.get());
        file.read(Bucket.AUTH_USERS, (key, value) -> users.addUsers(User.parseFrom(value)));
        file.read(Bucket.AUTH_ROLES, (key, value) -> users.addRoles(Role.parseFrom(value)));
        member.checks.requireRoom(users.build());
        return StandbyUpdate.newBuilder().setUsers(users);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
