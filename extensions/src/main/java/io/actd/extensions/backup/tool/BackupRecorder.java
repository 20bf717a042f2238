package io.actd.extensions.backup.tool;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PublicKeys;
import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.ChangeRecord;
import io.actd.extensions.backup.files.ChangeWriter;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.ResponseHeader;
import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Saves the cluster's log as it grows, and takes periodic snapshots. Each page of the log is synced to disk before the
 * next one is fetched. The recorder runs on one thread, and its {@link BackupSnapshotter} on another.
 *
 * <p>If the server no longer has the next entry, or has another log because the cluster was restored, a new series
 * starts with a snapshot. etcd does not serve its log, so its backup consists of snapshots only.
 */
final class BackupRecorder {
    /**
     * @param keepsRetrying whether to retry also before the first contact, if the credentials are rejected, and if the
     *     cluster is refused
     * @param followsRestore whether to accept another cluster ID from a cluster that was restored after the backup's
     *     last file began
     * @param keys those to which all files are encrypted; null for a plain backup
     */
    record Options(
            boolean keepsRetrying,
            boolean followsRestore,
            @Nullable PublicKeys keys) {
        Options(boolean keepsRetrying, boolean followsRestore) {
            this(keepsRetrying, followsRestore, null);
        }
    }

    /**
     * The pause after a page with entries. It lets entries accumulate, so that a busy member does not serve a call for
     * each.
     */
    private static final long BUSY_POLL_MILLIS = 20;

    private static final long IDLE_POLL_MILLIS = 100;
    private static final long RETRY_DELAY_MILLIS = 500;
    /** The retry delay after a rejected login, each of which costs the member a password hash. */
    private static final long REJECTED_DELAY_MILLIS = 5000;
    /**
     * A member that is cut off also returns empty pages, so the recorder checks this often that its member has a
     * quorum.
     */
    private static final long CONFIRM_NANOS = 2_000_000_000;

    /** A restore sets the Raft term to its time in epoch milliseconds. No cluster reaches this term by elections. */
    private static final long MIN_RESTORED_TERM = 1_000_000_000_000L;

    private final BackupDirectory backup;
    private final Consumer<String> log;
    private final BackupDestination destination;
    private final BackupSnapshotter snapshots;
    private final Options options;
    private RpcClient.Settings settings;
    private volatile boolean stopped;
    private boolean hasConnected;
    private String lastError = "";

    private @Nullable BackupSeries series;
    /** Null if the series has no log. */
    private @Nullable LogFetcher entries;

    private long clusterId;
    private @Nullable ChangeWriter file;
    private long fileMillis;
    private long lastMillis;

    BackupRecorder(
            RpcClient.Settings settings, BackupDestination destination, Duration snapshotEvery, Consumer<String> log) {
        this(settings, destination, snapshotEvery, new Options(false, false), log);
    }

    BackupRecorder(
            RpcClient.Settings settings,
            BackupDestination destination,
            Duration snapshotEvery,
            Options options,
            Consumer<String> log) {
        this.options = options;
        this.settings = settings;
        this.destination = destination;
        this.backup = destination.directory();
        this.log = log;
        this.snapshots = new BackupSnapshotter(settings, destination, snapshotEvery, options.keys(), log);
    }

    BackupMetrics metrics() {
        return destination.metrics();
    }

    /** Makes {@link #run} finish its file and return. Thread-safe. */
    void stop() {
        stopped = true;
    }

    /**
     * Records changes until stopped, and closes the destination. Once it has reached a server, it reconnects after
     * server failures.
     *
     * @throws IOException if the directory cannot be written; the changes saved so far remain valid
     */
    void run() throws IOException {
        try (var lock = backup.lock();
                destination) {
            if (!claimDestination()) return;
            resume();
            destination.start();
            while (!stopped) {
                if (!destination.acceptsChanges()) {
                    finishFile();
                    pause(RETRY_DELAY_MILLIS);
                    continue;
                }
                try (var client = new RpcClient(settings)) {
                    try {
                        follow(client);
                    } finally {
                        metrics().setReady(false);
                    }
                } catch (HistoryGapException e) {
                    log.accept(e.getMessage() + "; starting a new series with a snapshot");
                    finishFile();
                    series = null;
                } catch (RpcException | RpcClient.AuthenticationException e) {
                    prepareRetry(e);
                }
            }
            finishFile();
        } finally {
            if (file != null) file.close();
        }
    }

    /** Returns false if the recorder was stopped first. */
    private boolean claimDestination() throws IOException {
        while (destination.needsTakeOver()) {
            if (stopped) return false;
            try (var client = new RpcClient(settings)) {
                var header = currentHeader(client);
                BackupSeries.requireSameKind(destination.storedSeries(), options.keys(), destination.toString());
                destination.takeOver(header.getClusterId(), saved -> mayContinue(saved, header));
            } catch (RpcException | RpcClient.AuthenticationException | CommandException e) {
                prepareRetry(e);
            }
        }
        return true;
    }

    /** Waits and turns to the next endpoint, or throws the failure if it ends the backup. */
    private void prepareRetry(RuntimeException failure) throws IOException {
        var error = String.valueOf(failure.getMessage());
        boolean rejected = error.contains("permission denied")
                || failure instanceof CommandException
                || (failure instanceof RpcClient.AuthenticationException login && !login.isUnanswered());
        if (!options.keepsRetrying() && (rejected || !hasConnected)) throw failure;
        if (!error.equals(lastError)) log.accept(error + "; retrying");
        lastError = error;
        if (isFileDue()) finishFile(); // the last changes of a lost cluster must be uploaded too
        settings = settings.rotated();
        pause(rejected ? REJECTED_DELAY_MILLIS : RETRY_DELAY_MILLIS);
    }

    private static void pause(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new RpcException(Code.CANCELLED, "interrupted");
        }
    }

    private void resume() throws IOException {
        var keys = options.keys();
        BackupSeries.requireSameKind(backup.series(), keys, destination.toString());
        backup.recoverUnfinished(keys);
        clusterId = backup.clusterId();
        var all = backup.series();
        if (all.isEmpty()) return;
        if (keys == null) resumePlain(all.getLast());
        else resumeEncrypted(all.getLast(), keys);
    }

    /** Other keys begin a new series, so that they alone can restore the latest state. */
    private void resumeEncrypted(BackupSeries last, PublicKeys keys) throws IOException {
        last.encryptedEnd().ifPresent(end -> {
            clusterId = end.clusterId();
            lastMillis = end.millis();
            entries = LogFetcher.after(end);
        });
        if (last.hasOnly(keys)) {
            series = last;
            snapshots.resume(last);
        } else {
            log.accept("the public keys have changed; starting a new series with a snapshot");
        }
    }

    private void resumePlain(BackupSeries last) throws IOException {
        try (var reader = last.readLast()) {
            if (reader != null && reader.clusterId() == 0) {
                // The previous run was killed while it began this file, which does not say where the backup ends.
                Files.delete(last.changes().getLast().path());
                resume();
                return;
            }
            if (reader != null) {
                clusterId = reader.clusterId();
                lastMillis = reader.millis();
                var page = reader.lastLogPage();
                if (page == null) return; // a series of watch events cannot be continued with a log
                entries = LogFetcher.after(page, reader.lastEntry(), reader.revision());
            }
        }
        series = last;
        snapshots.resume(last);
    }

    private boolean isFileDue() {
        return file != null
                && (file.isFull()
                        || now() - fileMillis >= destination.maxFileAge().toMillis());
    }

    private void finishFile() throws IOException {
        if (file == null) return;
        var finished = file.finish(now());
        file.close();
        file = null;
        destination.onChangeFile(finished);
    }

    /** The current time in epoch milliseconds. Never decreases, even if the clock is set back. */
    private long now() {
        lastMillis = Math.max(lastMillis, System.currentTimeMillis());
        return lastMillis;
    }

    /** Returns the header of a linearizable read, after which the server has everything that was saved so far. */
    static ResponseHeader currentHeader(RpcClient client) {
        return client.call(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder()
                                .setKey(ByteString.copyFrom(new byte[1]))
                                .setCountOnly(true)
                                .build())
                .getHeader();
    }

    private void follow(RpcClient client) throws IOException, HistoryGapException {
        var header = currentHeader(client);
        var logEnd = LogFetcher.atEnd(client);
        try {
            requireCluster(header, logEnd);
        } catch (CommandException refused) {
            finishFile();
            prepareRetry(refused);
            return;
        }
        if (logEnd == null && !hasConnected) {
            log.accept(
                    "Warning: this server does not serve its log, so only snapshots are saved; see --snapshot-every");
        }
        hasConnected = true;
        if (series == null) {
            series = backup.createSeries(Instant.ofEpochMilli(now()));
            entries = logEnd;
            snapshots.begin(series, logEnd == null ? 0 : logEnd.revision());
        } else if ((entries == null) != (logEnd == null)) {
            throw new HistoryGapException("the server " + (logEnd == null ? "no longer" : "now") + " serves its log");
        } else if (entries != null) {
            entries.requireSameLog(client);
        } else {
            snapshots.requireNotRestored(header.getRevision());
        }
        long confirmedNanos = System.nanoTime();
        while (!stopped && destination.acceptsChanges()) {
            boolean confirms = System.nanoTime() - confirmedNanos > CONFIRM_NANOS;
            if (confirms) {
                snapshots.requireNotRestored(currentHeader(client).getRevision());
                confirmedNanos = System.nanoTime();
            }
            long pauseMillis = entries == null ? IDLE_POLL_MILLIS : savePage(entries, client, confirms);
            snapshots.poll(this::append);
            // A destination accepts the next snapshot once it has stored the last one.
            if (snapshots.hasSnapshot() && destination.acceptsSnapshot()) {
                metrics().setReady(true);
            }
            pause(pauseMillis);
        }
    }

    /**
     * Saves the next page of the log, and returns how many milliseconds to wait before the one after it.
     *
     * @param confirmed whether the member has just been up to date; then even an empty page is saved, to show that the
     *     backup covers this time
     */
    private long savePage(LogFetcher from, RpcClient client, boolean confirmed)
            throws IOException, HistoryGapException {
        var position = from.position();
        long revision = from.revision();
        var page = from.fetch(client, metrics().ageMillis());
        if (isFileDue()) finishFile();
        if (file == null) {
            fileMillis = now();
            file = BackupDirectory.createChangeFile(
                    Objects.requireNonNull(series), Instant.ofEpochMilli(fileMillis), revision + 1, options.keys());
            append(position);
            destination.onChangeFileBegun();
        }
        boolean hasEntries = page.getEntriesCount() > 0;
        if (hasEntries || confirmed || from.revision() > revision) append(page);
        if (hasEntries) file.force();
        if (hasEntries || confirmed) destination.onProgress();
        if (!hasEntries) return IDLE_POLL_MILLIS;
        return page.getAppliedRevision() == 0 ? 0 : BUSY_POLL_MILLIS; // 0 means that more entries are waiting
    }

    /**
     * Refuses another cluster, because a restore would select its series, and the retention would delete the earlier
     * ones.
     */
    private void requireCluster(ResponseHeader header, @Nullable LogFetcher logEnd)
            throws IOException, HistoryGapException {
        long id = header.getClusterId();
        boolean changed = clusterId != 0 && clusterId != id;
        if (changed && !mayContinue(backup.series(), header)) {
            throw CommandException.error(destination + " is the backup of cluster " + Long.toHexString(clusterId)
                    + ", and this is " + Long.toHexString(id) + ": use another location");
        }
        // Members that have all lost their disks bootstrap again, and derive the same ID from their flags.
        if (entries != null
                && logEnd != null
                && entries.incarnation() != logEnd.incarnation()
                && header.getRaftTerm() < MIN_RESTORED_TERM) {
            throw CommandException.error("the cluster was bootstrapped again, without the data in " + destination
                    + ": restore the cluster, or use another location");
        }
        if (backup.clusterId() != id) backup.saveClusterId(id);
        clusterId = id;
        if (changed) throw new HistoryGapException("the cluster was restored with the ID " + Long.toHexString(id));
    }

    /**
     * Whether a cluster with another ID may add a series to these, given the time of its restore. This refuses a new,
     * empty cluster, and a copy of a cluster whose backup has gone on since the copy was made.
     */
    private boolean mayContinue(List<BackupSeries> saved, ResponseHeader header) {
        var restored = Instant.ofEpochMilli(header.getRaftTerm());
        return options.followsRestore()
                && saved.stream().allMatch(each -> each.lastFileTime().isBefore(restored));
    }

    private void append(Message message) throws IOException {
        if (file != null) file.append(new ChangeRecord(now(), message));
    }
}
