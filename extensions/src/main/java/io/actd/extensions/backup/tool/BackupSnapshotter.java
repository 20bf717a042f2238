package io.actd.extensions.backup.tool;

import com.google.protobuf.Message;
import io.actd.extensions.api.restore.ScratchSnapshot;
import io.actd.extensions.api.restore.StoreFile;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.api.tool.PublicKeys;
import io.actd.extensions.api.tool.SnapshotSaver;
import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.SavedSnapshot;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes the snapshots of a {@link BackupRecorder}, one at a time. A background thread saves the snapshot and asks the
 * server for the hash of its revision. The recorder's thread then adds both to the series.
 */
final class BackupSnapshotter {
    private static final Duration CHUNK_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration HASH_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration SHORT_RETRY_DELAY = Duration.ofSeconds(2);
    /** The retry delay after a local failure, such as a full disk or a corrupt snapshot. */
    private static final Duration LONG_RETRY_DELAY = Duration.ofMinutes(1);

    @FunctionalInterface
    interface RecordSink {
        void append(Message message) throws IOException;
    }

    /**
     * A snapshot that is complete, but still has its temporary name. The hash is null if the revision is already
     * compacted.
     */
    private record Download(
            BackupSeries series,
            Instant time,
            long revision,
            @Nullable HashKVResponse hash) {}

    private final RpcClient.Settings settings;
    private final BackupDirectory backup;
    private final Duration snapshotEvery;
    private final BackupDestination destination;
    private final @Nullable PublicKeys keys;
    private final Consumer<String> log;
    private @Nullable BackupSeries series;
    /** The next snapshot of the series must have at least this revision. */
    private long minRevision;

    private boolean hasSnapshot;
    private Instant snapshotDue = Instant.MAX;
    private @Nullable FutureTask<Download> running;

    /**
     * @param snapshotEvery zero to take only the first snapshot of each series
     * @param keys null to save plain snapshots
     */
    BackupSnapshotter(
            RpcClient.Settings settings,
            BackupDestination destination,
            Duration snapshotEvery,
            @Nullable PublicKeys keys,
            Consumer<String> log) {
        this.keys = keys;
        this.settings = settings;
        this.destination = destination;
        this.backup = destination.directory();
        this.snapshotEvery = snapshotEvery;
        this.log = log;
    }

    /** Starts a new series, which immediately needs a snapshot at or after this revision. */
    void begin(BackupSeries newSeries, long revision) {
        series = newSeries;
        hasSnapshot = !newSeries.snapshots().isEmpty();
        minRevision = revision;
        snapshotDue = Instant.now();
    }

    /** Resumes a series from an earlier run, and schedules the next snapshot relative to its last one. */
    void resume(BackupSeries newSeries) {
        begin(
                newSeries,
                newSeries.changes().isEmpty()
                        ? 0
                        : newSeries.changes().getFirst().firstRevision() - 1);
        if (!newSeries.snapshots().isEmpty()) {
            var last = newSeries.snapshots().getLast();
            minRevision = Math.max(minRevision, last.revision());
            snapshotDue = nextAfter(last.time());
        }
    }

    /** Whether the current series has a snapshot, without which it cannot be restored. */
    boolean hasSnapshot() {
        return hasSnapshot;
    }

    /** Throws if the cluster's current revision is lower than that of the last snapshot. */
    void requireNotRestored(long revision) throws HistoryGapException {
        if (revision < minRevision) {
            throw new HistoryGapException("the store is at revision " + revision + " and was at " + minRevision
                    + " before: it was restored from a backup");
        }
    }

    private Instant nextAfter(Instant snapshot) {
        return snapshotEvery.isPositive() ? snapshot.plus(snapshotEvery) : Instant.MAX;
    }

    /** Starts a snapshot that is due, or adds a finished one to the series. */
    void poll(RecordSink records) throws IOException {
        var now = Instant.now();
        if (running == null && !now.isBefore(snapshotDue) && destination.acceptsSnapshot()) {
            snapshotDue = nextAfter(now);
            var to = Objects.requireNonNull(series);
            running = new FutureTask<>(() -> download(to, now));
            Thread.ofPlatform().name("backup-snapshot").daemon().start(running);
        } else if (running != null && running.isDone()) {
            var finished = running;
            running = null;
            complete(finished, records);
        }
    }

    /** If the download has failed, another one is tried later. The log is still saved meanwhile. */
    private void complete(FutureTask<Download> finished, RecordSink records) throws IOException {
        try {
            add(finished.get(), records);
        } catch (ExecutionException e) {
            var cause = Objects.requireNonNullElse(e.getCause(), e);
            boolean isServer = cause instanceof RpcException;
            var reason = isServer ? cause.getMessage() : CommandRunner.reason(cause);
            destination.metrics().recordSnapshotFailure();
            log.accept("failed to save a snapshot: " + reason + "; retrying");
            snapshotDue = Instant.now().plus(isServer ? SHORT_RETRY_DELAY : LONG_RETRY_DELAY);
        } catch (InterruptedException e) {
            throw new RpcException(Code.CANCELLED, "interrupted");
        }
    }

    private Download download(BackupSeries to, Instant time) throws IOException {
        var part = backup.tempSnapshot();
        try (var client = new RpcClient(settings)) {
            BackupRecorder.currentHeader(client); // so that the snapshot includes all files that ended before its time
            long revision = save(client, part);
            return new Download(to, time, revision, hash(revision));
        } catch (IOException | RuntimeException e) {
            Files.deleteIfExists(part);
            throw e;
        }
    }

    /** Saves and verifies a snapshot, and returns its revision. */
    private long save(RpcClient client, Path part) throws IOException {
        if (keys == null) {
            SnapshotSaver.save(client, part, CHUNK_TIMEOUT.toNanos());
            return StoreFile.verify(part);
        }
        try (var copy = new ScratchSnapshot(part.resolveSibling("scratch.part"))) {
            SnapshotSaver.saveEncrypted(client, part, CHUNK_TIMEOUT.toNanos(), keys, copy);
            return copy.verify();
        }
    }

    /** Logs in again, because a token may have expired while a large snapshot was saved. */
    private @Nullable HashKVResponse hash(long revision) {
        try (var client = new RpcClient(settings)) {
            var request = HashKVRequest.newBuilder().setRevision(revision).build();
            return client.call(MaintenanceGrpc.getHashKVMethod(), request, HASH_TIMEOUT);
        } catch (RpcException | RpcClient.AuthenticationException e) {
            return null;
        }
    }

    private void add(Download snapshot, RecordSink records) throws IOException {
        if (!snapshot.series.equals(series) || snapshot.revision < minRevision) {
            // The snapshot belongs to an older series, or the server lagged behind.
            Files.delete(backup.tempSnapshot());
            snapshotDue = Instant.now().plus(SHORT_RETRY_DELAY);
            return;
        }
        long bytes = Files.size(backup.tempSnapshot());
        var file = backup.addSnapshot(snapshot.series, snapshot.time, snapshot.revision, keys);
        minRevision = snapshot.revision;
        hasSnapshot = true;
        if (snapshot.hash != null) records.append(snapshot.hash);
        log.accept("saved a snapshot of revision " + snapshot.revision + ", " + ByteSizes.text(bytes));
        destination.onSnapshot(new SavedSnapshot(file, snapshot.time, snapshot.revision));
    }
}
