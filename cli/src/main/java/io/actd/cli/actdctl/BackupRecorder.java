package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.cli.backup.BackupDirectory;
import io.actd.cli.backup.BackupSeries;
import io.actd.cli.backup.ChangeRecord;
import io.actd.cli.backup.ChangeWriter;
import io.actd.cli.backup.RevisionTracker;
import io.actd.cli.common.CommandException;
import io.actd.cli.rpc.RpcClient;
import io.actd.cli.rpc.RpcException;
import io.actd.cli.rpc.RpcStream;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Records every change from a watch, and takes periodic snapshots. Changes are synced to disk as soon as no more are
 * pending, and after {@link #FORCE_NANOS} at the latest. Runs on one thread; {@link BackupJobs} does the slow work on
 * another.
 *
 * <p>Of actd it also records the log, which a restore applies. The events then serve to read and to verify the backup.
 *
 * <p>Each watch starts at the last saved revision. If the server now has a different change at that revision, the
 * cluster was restored; if it no longer has the revision, the changes since then were compacted. In both cases a new
 * series starts with a snapshot.
 */
final class BackupRecorder {
    private static final long MAX_FILE_BYTES = 32 << 20;
    private static final long FORCE_NANOS = 250_000_000;
    private static final long TICK_NANOS = 200_000_000;
    /**
     * After this time without changes, the recorder requests a progress notification, which also shows that the server
     * is alive.
     */
    private static final long IDLE_NANOS = 2_000_000_000;

    private static final long RESPONSE_TIMEOUT_NANOS = 20_000_000_000L;
    private static final long RETRY_DELAY_MILLIS = 500;
    private static final int LEASE_BATCH_SIZE = 64;
    private static final int MAX_KNOWN_LEASES = 100_000;
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    private final BackupDirectory backup;
    private final Consumer<String> log;
    private final BackupDestination destination;
    private final BackupJobs jobs;
    private RpcClient.Settings settings;
    private volatile boolean stopped;

    private @Nullable BackupSeries series;
    private RevisionTracker revisions = new RevisionTracker(0);
    /** Null if the series has no log. */
    private @Nullable LogFetcher entries;

    private long clusterId;
    private @Nullable ChangeWriter file;
    private long fileMillis;
    /** The watch creation response, with which each file starts. */
    private @Nullable WatchResponse created;

    private long lastMillis;
    private boolean inRevision;
    private final Set<Long> knownLeases = new HashSet<>();

    BackupRecorder(
            RpcClient.Settings settings, BackupDestination destination, Duration snapshotEvery, Consumer<String> log) {
        this.settings = settings;
        this.destination = destination;
        this.backup = destination.directory();
        this.log = log;
        this.jobs = new BackupJobs(settings, destination, snapshotEvery, log);
    }

    BackupMetrics metrics() {
        return destination.metrics();
    }

    /** Makes {@link #run} finish its file and return. Thread-safe. */
    void stop() {
        stopped = true;
    }

    /**
     * Records changes until stopped, and closes the destination. Once a watch has been created, it reconnects after server failures.
     *
     * @throws IOException if the directory cannot be written; the changes saved so far remain valid
     */
    void run() throws IOException {
        try (var lock = backup.lock();
                destination) {
            destination.prepare(this::fetchClusterId);
            resume();
            destination.start();
            var lastError = "";
            while (!stopped) {
                if (!destination.acceptsChanges()) {
                    finishFile();
                    pause();
                    continue;
                }
                try (var client = new RpcClient(settings)) {
                    follow(client);
                } catch (HistoryGapException e) {
                    log.accept(e.getMessage() + "; starting a new series with a snapshot");
                    finishFile();
                    series = null;
                } catch (RpcException e) {
                    if (created == null || e.text().contains("permission denied")) throw e;
                    if (!e.text().equals(lastError)) log.accept(e.text() + "; retrying");
                    lastError = e.text();
                    if (isFileDue()) finishFile(); // the last changes of a lost cluster must be uploaded too
                    settings = settings.rotated();
                    pause();
                }
            }
            finishFile();
        } finally {
            if (file != null) file.close();
        }
    }

    private long fetchClusterId() {
        try (var client = new RpcClient(settings)) {
            return currentHeader(client).getClusterId();
        }
    }

    private static void pause() {
        try {
            Thread.sleep(RETRY_DELAY_MILLIS);
        } catch (InterruptedException e) {
            throw new RpcException(RpcException.CANCELLED, "interrupted");
        }
    }

    private void resume() throws IOException {
        backup.recoverUnfinished();
        var all = backup.series();
        if (all.isEmpty()) return;
        var last = all.getLast();
        try (var reader = last.readLast()) {
            if (reader == null) return;
            if (reader.clusterId() == 0) { // killed while it began this file, which does not say where the backup ends
                Files.delete(last.changes().getLast().path());
                resume();
                return;
            }
            revisions = reader.revisions();
            var page = reader.lastLogPage();
            entries = page == null ? null : new LogFetcher(page);
            clusterId = reader.clusterId();
            lastMillis = reader.millis();
        }
        series = last;
        jobs.resume(last);
    }

    private boolean isFileDue() {
        return file != null
                && (file.bytes() >= MAX_FILE_BYTES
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
                        RangeRequest.newBuilder().setKey(ALL).setCountOnly(true).build())
                .getHeader();
    }

    private void follow(RpcClient client) throws IOException, HistoryGapException {
        var header = currentHeader(client);
        requireCluster(header.getClusterId());
        long revision = header.getRevision();
        var logEnd = LogFetcher.atEnd(client);
        if (series == null) {
            series = backup.createSeries(Instant.ofEpochMilli(now()));
            revisions = new RevisionTracker(revision);
            entries = logEnd;
            jobs.begin(series, revision);
        } else if (revision < revisions.lastComplete()) {
            throw new HistoryGapException("the store is at revision " + revision + " and was at "
                    + revisions.lastComplete() + " before: it was restored from a backup");
        } else if ((entries == null) != (logEnd == null)) {
            throw new HistoryGapException("the server " + (logEnd == null ? "no longer" : "now") + " serves its log");
        }
        knownLeases.clear();
        try (var stream = client.stream(WatchGrpc.getWatchMethod(), "hasleader", "true")) {
            var watch = WatchCreateRequest.newBuilder()
                    .setKey(ALL)
                    .setRangeEnd(ALL)
                    .setStartRevision(Math.max(1, revisions.lastComplete()))
                    .setFragment(true);
            stream.send(WatchRequest.newBuilder().setCreateRequest(watch).build(), false);
            save(client, stream);
        }
    }

    private void save(RpcClient client, RpcStream<WatchRequest, WatchResponse> stream)
            throws IOException, HistoryGapException {
        long receivedNanos = System.nanoTime();
        long requestedNanos = receivedNanos;
        long unforcedNanos = 0;
        boolean unforced = false;
        boolean compared = false;
        while (!stopped && destination.acceptsChanges()) {
            jobs.poll(this::append);
            var response = next(stream, unforced ? 0 : TICK_NANOS);
            // Not every entry has an event.
            if (response == null && !unforced && file != null && entries != null)
                unforced = entries.fetch(client, metrics(), this::append);
            long nanos = System.nanoTime();
            if (unforced && (response == null || nanos - unforcedNanos > FORCE_NANOS)) {
                Objects.requireNonNull(file).force();
                unforced = false;
            }
            if (response != null) {
                receivedNanos = nanos;
                if (!compared && response.getEventsCount() > 0) {
                    requireSameHistory(response);
                    compared = true;
                }
                onResponse(client, response);
                if (!unforced) unforcedNanos = nanos;
                unforced |= response.getEventsCount() > 0;
            } else if (nanos - receivedNanos > RESPONSE_TIMEOUT_NANOS) {
                throw new RpcException(RpcException.UNAVAILABLE, "the server is not responding");
            } else if (nanos - Math.max(receivedNanos, requestedNanos) > IDLE_NANOS) {
                requestedNanos = nanos;
                var progress = WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance());
                stream.send(progress.build(), false);
            }
        }
    }

    /** Returns the next response, or null on timeout. */
    static @Nullable WatchResponse next(RpcStream<WatchRequest, WatchResponse> stream, long nanos) {
        try {
            var response = stream.next(nanos);
            if (response == null) throw new RpcException(RpcException.UNAVAILABLE, "the server closed the watch");
            return response;
        } catch (RpcException e) {
            if (e.code() == RpcException.DEADLINE_EXCEEDED) return null;
            throw e;
        }
    }

    private void requireSameHistory(WatchResponse response) throws HistoryGapException {
        var before = revisions.lastChange();
        Event current = null;
        for (var event : response.getEventsList()) {
            if (event.getKv().getModRevision() == revisions.lastComplete()) current = event;
        }
        if (before == null || current == null || response.getFragment() || before.equals(current)) return;
        throw new HistoryGapException("revision " + revisions.lastComplete() + " has changed: the store was restored");
    }

    private void onResponse(RpcClient client, WatchResponse response) throws IOException, HistoryGapException {
        if (response.getCanceled()) throw canceled(response);
        if (response.getCreated()) created = response;
        if (isFileDue() && !inRevision) finishFile();
        if (file == null) beginFile();
        if (entries == null) saveLeases(client, response);
        else if (response.getEventsCount() > 0) {
            long revision = response.getEventsList().getLast().getKv().getModRevision();
            entries.fetchThrough(revision, client, metrics(), this::append);
        }
        try {
            revisions.add(response, (event, sub) -> {});
        } catch (RevisionTracker.MissingRevisionException e) {
            throw new HistoryGapException(String.valueOf(e.getMessage()));
        }
        inRevision = response.getFragment();
        append(response);
        // A watch that is created again and again, but delivers nothing, makes no progress.
        if (!response.getCreated()) destination.onProgress();
    }

    private HistoryGapException canceled(WatchResponse response) {
        if (response.getCompactRevision() == 0)
            throw new RpcException(RpcException.UNAVAILABLE, response.getCancelReason());
        return new HistoryGapException("changes after revision " + revisions.lastComplete() + " were compacted (at "
                + response.getCompactRevision() + ") before they could be saved");
    }

    private void requireCluster(long id) {
        if (clusterId != 0 && clusterId != id) {
            throw CommandException.error(destination + " is the backup of cluster " + Long.toHexString(clusterId)
                    + ", and this is " + Long.toHexString(id) + ": use another location");
        }
        clusterId = id;
    }

    private void beginFile() throws IOException {
        fileMillis = now();
        file = BackupDirectory.createChangeFile(
                Objects.requireNonNull(series), Instant.ofEpochMilli(fileMillis), revisions.lastComplete() + 1);
        if (entries != null) append(entries.position());
        append(Objects.requireNonNull(created));
        // Without a log, only this change tells the next run whether the cluster was restored.
        var last = revisions.lastChange();
        if (entries == null && last != null)
            append(WatchResponse.newBuilder()
                    .setHeader(created.getHeader())
                    .addEvents(last)
                    .build());
    }

    private void append(Message message) throws IOException {
        if (file != null) file.append(new ChangeRecord(now(), message));
    }

    /** Saves the granted TTL of each new lease, because events do not contain it. */
    private void saveLeases(RpcClient client, WatchResponse response) throws IOException {
        List<LeaseTimeToLiveRequest> unknown = new ArrayList<>();
        for (var event : response.getEventsList()) {
            long lease = event.getKv().getLease();
            if (lease != 0 && knownLeases.add(lease)) {
                unknown.add(LeaseTimeToLiveRequest.newBuilder().setID(lease).build());
            }
        }
        for (int from = 0; from < unknown.size(); from += LEASE_BATCH_SIZE) {
            var some = unknown.subList(from, Math.min(unknown.size(), from + LEASE_BATCH_SIZE));
            for (var lease : client.callAll(LeaseGrpc.getLeaseTimeToLiveMethod(), some)) {
                if (lease.getGrantedTTL() > 0) append(lease);
            }
        }
        if (knownLeases.size() > MAX_KNOWN_LEASES) knownLeases.clear();
    }
}
