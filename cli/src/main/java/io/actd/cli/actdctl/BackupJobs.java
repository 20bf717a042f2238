package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.cli.actdutl.SnapshotVerifier;
import io.actd.cli.backup.BackupDirectory;
import io.actd.cli.backup.BackupSeries;
import io.actd.cli.common.CommandRunner;
import io.actd.cli.rpc.RpcClient;
import io.actd.cli.rpc.RpcException;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the slow work of a {@link BackupRecorder} on a background thread, one job at a time. The snapshot job saves a
 * snapshot with the server's hash, and passes it to the destination. The compaction job fetches the server's compact
 * revision. The last step of each job runs on the recorder's thread.
 */
final class BackupJobs {
    private static final Duration CHUNK_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration HASH_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration COMPACTION_POLL_INTERVAL = Duration.ofMinutes(5);
    private static final Duration SHORT_RETRY_DELAY = Duration.ofSeconds(2);
    /** The retry delay after a local failure, such as a full disk or a corrupt snapshot. */
    private static final Duration LONG_RETRY_DELAY = Duration.ofMinutes(1);

    /** Appends a message to the current change file. */
    @FunctionalInterface
    interface RecordSink {
        void append(Message message) throws IOException;
    }

    /** The last step of a job, which runs on the recorder's thread. */
    @FunctionalInterface
    private interface Completion {
        void complete(RecordSink records) throws IOException;
    }

    private final RpcClient.Settings settings;
    private final BackupDirectory backup;
    private final Duration snapshotEvery;
    private final BackupDestination destination;
    private final Consumer<String> log;
    private @Nullable BackupSeries series;
    private long firstRevision;
    private Instant snapshotDue = Instant.MAX;
    private Instant compactionDue = Instant.MAX;
    private @Nullable FutureTask<Completion> runningJob;

    /**
     * @param snapshotEvery zero to take only the first snapshot of each series
     */
    BackupJobs(
            RpcClient.Settings settings, BackupDestination destination, Duration snapshotEvery, Consumer<String> log) {
        this.settings = settings;
        this.destination = destination;
        this.backup = destination.directory();
        this.snapshotEvery = snapshotEvery;
        this.log = log;
    }

    /** Starts a new series, which immediately needs a snapshot at or after this revision. */
    void begin(BackupSeries newSeries, long revision) {
        series = newSeries;
        firstRevision = revision;
        snapshotDue = Instant.now();
        compactionDue = snapshotDue;
    }

    /** Resumes a series from an earlier run, and schedules the next snapshot relative to its last one. */
    void resume(BackupSeries newSeries) {
        begin(newSeries, newSeries.changes().getFirst().firstRevision() - 1);
        if (!newSeries.snapshots().isEmpty()) {
            snapshotDue = nextAfter(newSeries.snapshots().getLast().time());
        }
    }

    private Instant nextAfter(Instant snapshot) {
        return snapshotEvery.isPositive() ? snapshot.plus(snapshotEvery) : Instant.MAX;
    }

    /** Starts a job that is due, or runs the last step of a finished job. */
    void poll(RecordSink records) throws IOException {
        var now = Instant.now();
        if (runningJob == null && !now.isBefore(snapshotDue) && destination.acceptsSnapshot()) {
            snapshotDue = nextAfter(now);
            var to = Objects.requireNonNull(series);
            begin(() -> snapshot(to, now));
        } else if (runningJob == null && !now.isBefore(compactionDue)) {
            compactionDue = now.plus(COMPACTION_POLL_INTERVAL);
            begin(this::compaction);
        } else if (runningJob != null && runningJob.isDone()) {
            var finished = runningJob;
            runningJob = null;
            complete(finished, records);
        }
    }

    private void begin(Callable<Completion> job) {
        runningJob = new FutureTask<>(job);
        var thread = new Thread(runningJob, "backup-job");
        thread.setDaemon(true);
        thread.start();
    }

    /** Runs the last step of a job. If the job failed, a new snapshot is tried later; changes are still saved meanwhile. */
    private void complete(FutureTask<Completion> finished, RecordSink records) throws IOException {
        try {
            finished.get().complete(records);
        } catch (ExecutionException e) {
            var cause = Objects.requireNonNullElse(e.getCause(), e);
            boolean isServer = cause instanceof RpcException;
            var reason = isServer ? cause.getMessage() : CommandRunner.reason(cause);
            destination.metrics().recordSnapshotFailure();
            log.accept("failed to save a snapshot: " + reason + "; retrying");
            snapshotDue = Instant.now().plus(isServer ? SHORT_RETRY_DELAY : LONG_RETRY_DELAY);
        } catch (InterruptedException e) {
            throw new RpcException(RpcException.CANCELLED, "interrupted");
        }
    }

    private Completion snapshot(BackupSeries to, Instant time) throws IOException {
        var part = backup.tempSnapshot();
        try (var client = new RpcClient(settings)) {
            BackupRecorder.currentHeader(client); // so that the snapshot includes all files that ended before its time
            SnapshotCommands.Save.save(client, part, CHUNK_TIMEOUT.toNanos());
            long revision = SnapshotVerifier.revision(part);
            var hash = hash(client, revision);
            return records -> addSnapshot(to, time, revision, hash, records);
        } catch (IOException | RuntimeException e) {
            Files.deleteIfExists(part);
            throw e;
        }
    }

    private static @Nullable HashKVResponse hash(RpcClient client, long revision) {
        try {
            var request = HashKVRequest.newBuilder().setRevision(revision).build();
            // Before etcd 3.6, the response does not contain the revision of the hash.
            return client.call(MaintenanceGrpc.getHashKVMethod(), request, HASH_TIMEOUT).toBuilder()
                    .setHashRevision(revision)
                    .build();
        } catch (RpcException e) {
            return null; // the revision is already compacted: no hash is saved
        }
    }

    private void addSnapshot(
            BackupSeries to, Instant time, long revision, @Nullable HashKVResponse hash, RecordSink records)
            throws IOException {
        if (!to.equals(series) || revision < firstRevision) {
            // The snapshot belongs to an older series, or the server lagged behind.
            Files.delete(backup.tempSnapshot());
            snapshotDue = Instant.now().plus(SHORT_RETRY_DELAY);
            return;
        }
        long bytes = Files.size(backup.tempSnapshot());
        var file = backup.addSnapshot(to, time, revision);
        if (hash != null) records.append(hash);
        log.accept("saved a snapshot of revision " + revision + ", " + ByteSizes.text(bytes));
        destination.onSnapshot(file);
    }

    /**
     * Fetches the compact revision: the server cancels a watch from revision 1, and reports that revision in the
     * response.
     */
    private Completion compaction() {
        var key = ByteString.copyFrom(new byte[1]);
        var watch = WatchCreateRequest.newBuilder().setKey(key).setStartRevision(1);
        try (var client = new RpcClient(settings);
                var stream = client.stream(WatchGrpc.getWatchMethod())) {
            stream.send(WatchRequest.newBuilder().setCreateRequest(watch).build(), false);
            while (true) {
                var response = stream.next(SHORT_RETRY_DELAY.toNanos());
                if (response != null && response.getCanceled()) return records -> records.append(response);
            }
        } catch (RpcException e) {
            return records -> {}; // nothing is compacted
        }
    }
}
