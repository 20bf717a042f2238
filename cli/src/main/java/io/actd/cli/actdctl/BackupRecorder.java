package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.cli.backup.BackupDirectory;
import io.actd.cli.backup.BackupSeries;
import io.actd.cli.backup.ChangeRecord;
import io.actd.cli.backup.ChangeWriter;
import io.actd.cli.backup.RetentionPolicy;
import io.actd.cli.backup.RevisionTracker;
import io.actd.cli.common.CommandException;
import io.actd.cli.rpc.RpcClient;
import io.actd.cli.rpc.RpcException;
import io.actd.cli.rpc.RpcStream;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.IOException;
import java.io.Serial;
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
 * <p>Each watch starts at the last saved revision. If the server now has a different change at that revision, the
 * cluster was restored; if it no longer has the revision, the changes since then were compacted. In both cases a new
 * series starts with a snapshot.
 */
final class BackupRecorder {
    private static final long FILE_BYTES = 32 << 20;
    private static final long FILE_MILLIS = Duration.ofHours(1).toMillis();
    private static final long FORCE_NANOS = 250_000_000;
    private static final long TICK_NANOS = 200_000_000;
    /**
     * After this time without changes, the recorder requests a progress notification, which also shows that the server
     * is alive.
     */
    private static final long IDLE_NANOS = 2_000_000_000;

    private static final long SILENT_NANOS = 20_000_000_000L;
    private static final long PAUSE_MILLIS = 500;
    private static final int LEASES_AT_ONCE = 64;
    private static final int KNOWN_LEASES = 100_000;
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    private static final class HistoryBroken extends Exception {
        @Serial
        private static final long serialVersionUID = 1L;

        HistoryBroken(String text) {
            super(text, null, false, false);
        }
    }

    private final BackupDirectory backup;
    private final Consumer<String> log;
    private final BackupJobs chores;
    private RpcClient.Settings settings;
    private volatile boolean stopped;

    private @Nullable BackupSeries series;
    private RevisionTracker revisions = new RevisionTracker(0);
    private long clusterId;
    private @Nullable ChangeWriter file;
    private long fileMillis;
    /** The watch creation response, with which each file starts. */
    private @Nullable WatchResponse created;

    private long lastMillis;
    private boolean inRevision;
    private final Set<Long> knownLeases = new HashSet<>();

    /** @param keep null to keep all files */
    BackupRecorder(
            RpcClient.Settings settings,
            BackupDirectory backup,
            Duration snapshotEvery,
            @Nullable RetentionPolicy keep,
            Consumer<String> log) {
        this.settings = settings;
        this.backup = backup;
        this.log = log;
        this.chores = new BackupJobs(settings, backup, snapshotEvery, keep, log);
    }

    /** Makes {@link #run} finish its file and return. Thread-safe. */
    void stop() {
        stopped = true;
    }

    /**
     * Records changes until stopped. Once a watch has been created, it reconnects after server failures.
     *
     * @throws IOException if the directory cannot be written; the changes saved so far remain valid
     */
    void run() throws IOException {
        try (var lock = backup.lock()) {
            resume();
            var complaint = "";
            while (!stopped) {
                try (var remote = new RpcClient(settings)) {
                    follow(remote);
                } catch (HistoryBroken e) {
                    log.accept(e.getMessage() + "; starting a new series with a snapshot");
                    finishFile();
                    series = null;
                } catch (RpcException e) {
                    if (created == null || e.text().contains("permission denied")) throw e;
                    if (!e.text().equals(complaint)) log.accept(e.text() + "; retrying");
                    complaint = e.text();
                    settings = settings.rotated();
                    pause();
                }
            }
            finishFile();
        } finally {
            if (file != null) file.close();
        }
    }

    private static void pause() {
        try {
            Thread.sleep(PAUSE_MILLIS);
        } catch (InterruptedException e) {
            throw new RpcException(RpcException.CANCELLED, "interrupted");
        }
    }

    private void resume() throws IOException {
        backup.finishLeft();
        var all = backup.series();
        if (all.isEmpty()) return;
        var last = all.getLast();
        try (var reader = last.readLast()) {
            if (reader == null) return;
            revisions = reader.revisions();
            clusterId = reader.clusterId();
            lastMillis = reader.millis();
        }
        series = last;
        chores.goOn(last);
    }

    private void finishFile() throws IOException {
        if (file == null) return;
        file.finish(now());
        file.close();
        file = null;
    }

    /** The current time in epoch milliseconds. Never decreases, even if the clock is set back. */
    private long now() {
        lastMillis = Math.max(lastMillis, System.currentTimeMillis());
        return lastMillis;
    }

    private void follow(RpcClient remote) throws IOException, HistoryBroken {
        var head = RangeRequest.newBuilder().setKey(ALL).setCountOnly(true).build();
        long revision = remote.call(KVGrpc.getRangeMethod(), head).getHeader().getRevision();
        if (series == null) {
            series = backup.begin(Instant.ofEpochMilli(now()));
            revisions = new RevisionTracker(revision);
            chores.begin(series, revision);
        } else if (revision < revisions.whole()) {
            throw new HistoryBroken("the store is at revision " + revision + " and was at " + revisions.whole()
                    + " before: it was restored from a backup");
        }
        knownLeases.clear();
        try (var stream = remote.stream(WatchGrpc.getWatchMethod(), "hasleader", "true")) {
            var watch = WatchCreateRequest.newBuilder()
                    .setKey(ALL)
                    .setRangeEnd(ALL)
                    .setStartRevision(Math.max(1, revisions.whole()))
                    .setFragment(true);
            stream.send(WatchRequest.newBuilder().setCreateRequest(watch).build(), false);
            save(remote, stream);
        }
    }

    private void save(RpcClient remote, RpcStream<WatchRequest, WatchResponse> stream)
            throws IOException, HistoryBroken {
        long heardNanos = System.nanoTime();
        long askedNanos = heardNanos;
        long unforcedNanos = 0;
        boolean unforced = false;
        boolean compared = false;
        while (!stopped) {
            chores.tend(this::append);
            var answer = next(stream, unforced ? 0 : TICK_NANOS);
            long nanos = System.nanoTime();
            if (unforced && (answer == null || nanos - unforcedNanos > FORCE_NANOS)) {
                Objects.requireNonNull(file).force();
                unforced = false;
            }
            if (answer != null) {
                heardNanos = nanos;
                if (!compared && answer.getEventsCount() > 0) {
                    requireSameHistory(answer);
                    compared = true;
                }
                take(remote, answer);
                if (!unforced) unforcedNanos = nanos;
                unforced |= answer.getEventsCount() > 0;
            } else if (nanos - heardNanos > SILENT_NANOS) {
                throw new RpcException(RpcException.UNAVAILABLE, "the server is not responding");
            } else if (nanos - Math.max(heardNanos, askedNanos) > IDLE_NANOS) {
                askedNanos = nanos;
                var progress = WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance());
                stream.send(progress.build(), false);
            }
        }
    }

    /** Returns the next response, or null on timeout. */
    static @Nullable WatchResponse next(RpcStream<WatchRequest, WatchResponse> stream, long nanos) {
        try {
            var answer = stream.next(nanos);
            if (answer == null) throw new RpcException(RpcException.UNAVAILABLE, "the server closed the watch");
            return answer;
        } catch (RpcException e) {
            if (e.code() == RpcException.DEADLINE_EXCEEDED) return null;
            throw e;
        }
    }

    private void requireSameHistory(WatchResponse answer) throws HistoryBroken {
        var before = revisions.lastChange();
        Event told = null;
        for (var event : answer.getEventsList()) {
            if (event.getKv().getModRevision() == revisions.whole()) told = event;
        }
        if (before == null || told == null || answer.getFragment() || before.equals(told)) return;
        throw new HistoryBroken("revision " + revisions.whole() + " has changed: the store was restored");
    }

    private void take(RpcClient remote, WatchResponse answer) throws IOException, HistoryBroken {
        if (answer.getCanceled()) throw canceled(answer);
        if (answer.getCreated()) {
            requireCluster(answer.getHeader().getClusterId());
            created = answer;
        }
        boolean full = file != null && (file.bytes() >= FILE_BYTES || now() - fileMillis >= FILE_MILLIS);
        if (full && !inRevision) finishFile();
        if (file == null) beginFile();
        saveLeases(remote, answer);
        try {
            revisions.add(answer, (event, sub) -> {});
        } catch (RevisionTracker.Missing e) {
            throw new HistoryBroken(String.valueOf(e.getMessage()));
        }
        inRevision = answer.getFragment();
        append(answer);
    }

    private HistoryBroken canceled(WatchResponse answer) {
        if (answer.getCompactRevision() == 0)
            throw new RpcException(RpcException.UNAVAILABLE, answer.getCancelReason());
        return new HistoryBroken("changes after revision " + revisions.whole() + " were compacted (at "
                + answer.getCompactRevision() + ") before they could be saved");
    }

    private void requireCluster(long id) {
        if (clusterId != 0 && clusterId != id) {
            throw CommandException.error(backup.path() + " is the backup of cluster " + Long.toHexString(clusterId)
                    + ", and this is " + Long.toHexString(id) + ": use another directory");
        }
        clusterId = id;
    }

    private void beginFile() throws IOException {
        fileMillis = now();
        file = BackupDirectory.changes(
                Objects.requireNonNull(series), Instant.ofEpochMilli(fileMillis), revisions.whole() + 1);
        append(Objects.requireNonNull(created));
    }

    private void append(Message message) throws IOException {
        if (file != null) file.append(new ChangeRecord(now(), message));
    }

    /** Saves the granted TTL of each new lease, because events do not contain it. */
    private void saveLeases(RpcClient remote, WatchResponse answer) throws IOException {
        List<LeaseTimeToLiveRequest> unknown = new ArrayList<>();
        for (var event : answer.getEventsList()) {
            long lease = event.getKv().getLease();
            if (lease != 0 && knownLeases.add(lease)) {
                unknown.add(LeaseTimeToLiveRequest.newBuilder().setID(lease).build());
            }
        }
        for (int from = 0; from < unknown.size(); from += LEASES_AT_ONCE) {
            var some = unknown.subList(from, Math.min(unknown.size(), from + LEASES_AT_ONCE));
            for (var lease : remote.callAll(LeaseGrpc.getLeaseTimeToLiveMethod(), some)) {
                if (lease.getGrantedTTL() > 0) append(lease);
            }
        }
        if (knownLeases.size() > KNOWN_LEASES) knownLeases.clear();
    }
}
