package io.actd.extensions.backup.tool;

import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.RetentionPolicy;
import io.actd.extensions.backup.files.SavedSnapshot;
import io.actd.extensions.backup.files.Spool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Moves the files of a {@link Spool} to its bucket, and retries until that succeeds. Change files are uploaded in
 * order, so the bucket never has a gap. A snapshot is uploaded after the change files that were finished before it, on
 * a second thread, so that it does not delay later ones. The spool holds one snapshot at most.
 */
final class BackupUploader implements BackupDestination {
    private static final long MIN_RETRY_MILLIS = 250;
    private static final long MAX_RETRY_MILLIS = 15_000;

    private final Spool spool;
    private final Duration uploadEvery;
    private final long maxBytes;
    private final @Nullable RetentionPolicy retention;
    private final Consumer<String> log;
    private final BackupMetrics metrics = new BackupMetrics();
    private final UploadQueue changes = new UploadQueue("backup-upload-changes", () -> {});
    private final UploadQueue snapshots = new UploadQueue("backup-upload-snapshots", metrics::recordSnapshotFailure);
    private final AtomicLong pendingBytes = new AtomicLong();
    private final CountDownLatch closing = new CountDownLatch(1);
    /** Once it is set, no further upload begins. */
    private volatile @Nullable String failure;

    private Instant progress = Instant.EPOCH;
    private boolean full;

    /**
     * @param maxBytes the size of the change files awaiting their upload at which recording pauses
     * @param retention null to keep all files
     */
    BackupUploader(
            Spool spool,
            Duration uploadEvery,
            long maxBytes,
            @Nullable RetentionPolicy retention,
            Consumer<String> log) {
        this.spool = spool;
        this.uploadEvery = uploadEvery;
        this.maxBytes = maxBytes;
        this.retention = retention;
        this.log = log;
    }

    @Override
    public BackupDirectory directory() {
        return spool.directory();
    }

    @Override
    public BackupMetrics metrics() {
        return metrics;
    }

    @Override
    public Duration maxFileAge() {
        return uploadEvery;
    }

    @Override
    public boolean needsTakeOver() throws IOException {
        return spool.isNew();
    }

    @Override
    public List<BackupSeries> storedSeries() throws IOException {
        return spool.uploadedSeries();
    }

    @Override
    public void takeOver(long clusterId, Predicate<List<BackupSeries>> mayContinue) throws IOException {
        spool.takeOver(clusterId, mayContinue);
    }

    @Override
    public void start() throws IOException {
        for (var series : directory().series()) {
            for (var file : series.changes()) onChangeFile(file.path());
            for (var snapshot : series.snapshots()) onSnapshot(snapshot);
        }
    }

    @Override
    public void onProgress() {
        progress = Instant.now();
    }

    @Override
    public void onChangeFile(Path file) throws IOException {
        long bytes = Files.size(file);
        var covered = progress;
        pendingBytes.addAndGet(bytes);
        changes.add(file, () -> {
            changes.upload(file);
            pendingBytes.addAndGet(-bytes);
            metrics.recordProgress(covered);
        });
    }

    @Override
    public void onSnapshot(SavedSnapshot snapshot) {
        var file = snapshot.path();
        var earlierChanges = changes.last;
        snapshots.add(file, () -> {
            if (Files.size(file) == 0) return; // uploaded by an earlier run
            earlierChanges.get();
            snapshots.upload(file);
            Files.write(file, new byte[0]);
            metrics.recordProgress(snapshot.time());
            log.accept("uploaded the snapshot " + file.getFileName() + " to " + spool);
            try {
                if (retention != null) spool.deleteExpired(retention);
            } catch (IOException e) {
                log.accept(CommandRunner.reason(e) + "; expired files remain until the next snapshot");
            }
        });
    }

    @Override
    public boolean acceptsChanges() {
        throwIfFailed();
        boolean wasFull = full;
        full = pendingBytes.get() >= maxBytes;
        if (full && !wasFull) {
            log.accept("the spool is full (--spool-bytes); recording pauses until files are uploaded");
        }
        return !full;
    }

    @Override
    public boolean acceptsSnapshot() {
        return snapshots.last.isDone();
    }

    private void throwIfFailed() {
        var failed = failure;
        if (failed != null) throw CommandException.error(failed);
    }

    /** Uploads the remaining files, and throws {@link CommandException} at the first failure. */
    @Override
    public void close() {
        closing.countDown();
        changes.executor.close();
        snapshots.executor.close();
        spool.close();
        throwIfFailed();
    }

    @Override
    public String toString() {
        return spool.toString();
    }

    private interface Task {
        void run() throws IOException, InterruptedException, ExecutionException;
    }

    /** The files of one kind. Each remains in the spool until the next one is uploaded. */
    private final class UploadQueue {
        private final ExecutorService executor;
        private final Runnable onFailedAttempt;
        private Future<?> last = CompletableFuture.completedFuture(null);
        private @Nullable Path lastFile;

        UploadQueue(String thread, Runnable onFailedAttempt) {
            this.executor = Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().name(thread).daemon().factory());
            this.onFailedAttempt = onFailedAttempt;
        }

        void add(Path file, Task task) {
            var previous = lastFile;
            lastFile = file;
            last = executor.submit(() -> {
                try {
                    task.run();
                    if (previous != null && !previous.equals(file)) spool.release(previous);
                } catch (Exception | Error e) { // to go on with the next file would leave a gap
                    failure = CommandRunner.reason(e);
                }
            });
        }

        void upload(Path file) throws InterruptedException {
            var lastReason = "";
            for (long millis = MIN_RETRY_MILLIS; ; millis = Math.min(2 * millis, MAX_RETRY_MILLIS)) {
                throwIfFailed();
                boolean isLastAttempt = closing.getCount() == 0;
                try {
                    spool.upload(file);
                    if (!lastReason.isEmpty()) log.accept("uploads to " + spool + " have resumed");
                    return;
                } catch (IOException e) {
                    var reason = CommandRunner.reason(e);
                    if (isLastAttempt) {
                        throw CommandException.error(reason + "; the next run uploads the rest of " + directory());
                    }
                    if (!Files.exists(file)) {
                        throw CommandException.error("the spool has lost " + file + "; delete " + directory());
                    }
                    onFailedAttempt.run();
                    if (!reason.equals(lastReason)) log.accept(reason + "; retrying");
                    lastReason = reason;
                }
                closing.await(millis, TimeUnit.MILLISECONDS);
            }
        }
    }
}
