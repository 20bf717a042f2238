package io.actd.extensions.timetravel.tool;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.inspection.tool.KubernetesOutput;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "history",
        customSynopsis = "KEY",
        description = "Prints the versions and deletions of a key, newest first.",
        footer = {"", "Examples:", "  actdctl history greeting --limit 5", "  actdctl history greeting --backup /backup"
        })
public final class HistoryCommand extends ClientCommand {
    private static final long PROGRESS_INTERVAL_NANOS = 50_000_000;
    private static final Duration DEFAULT_WATCH_TIMEOUT = Duration.ofMinutes(1);

    @Option(names = "--limit", description = "maximum number of results")
    long limit = Long.MAX_VALUE;

    @Option(names = "--deletes-only", description = "prints only the deletions")
    boolean deletesOnly;

    @Mixin
    public BackupOptions backup = new BackupOptions();

    @Mixin
    KubernetesOutput kubernetes = new KubernetesOutput(this);

    /** The revisions that deleted the key; read when first needed. */
    private @Nullable NavigableSet<Long> deletions;

    private long printed;
    private boolean existed;
    private boolean compacted;

    @Override
    protected void run() {
        requireArgs(1, 1, "history needs one argument: the key");
        requireFormat("simple", "json");
        var key = bytes(args.getFirst());
        if (key.isEmpty()) throw CommandException.error(EtcdError.KEY_NOT_PROVIDED.text());
        if (limit <= 0) return;
        try (var history = backup.open(this)) {
            switch (history) {
                case ClusterHistory cluster -> printFromCluster(cluster, key);
                case BackupHistory saved -> printFromBackup(saved, key);
            }
        }
    }

    private void printFromCluster(ClusterHistory cluster, ByteString key) {
        long revision = cluster.header(new Range(key, ByteString.EMPTY)).getRevision();
        try {
            revision = printWithTimes(cluster, key, new PointInTime.Revision(revision));
        } catch (RpcException e) {
            if (e.code() != Code.UNIMPLEMENTED && !e.is(EtcdError.NOT_CAPABLE)) throw e;
        }
        while (printed < limit) {
            var change = revision == 0 ? null : lastChange(key, revision);
            if (change == null) {
                if (existed) {
                    flush();
                    if (compacted) printError("Any older versions have been compacted. " + BackupOptions.ADVICE);
                    return;
                }
                printError(GoText.quote(key) + (deletesOnly ? " was never deleted" : " never existed")
                        + ", or its history was compacted. " + BackupOptions.ADVICE);
                return;
            }
            print(change, 0, 0);
            revision = change.getModRevision() - 1;
        }
    }

    /** The last line is the version with which the changes of the backup begin. */
    private void printFromBackup(BackupHistory saved, ByteString key) {
        printWithTimes(saved, key, null);
        if (printed < limit && !deletesOnly) {
            var request = RangeRequest.newBuilder().setKey(key).build();
            saved.range(saved.find(null).startOfChanges(), request).getKvsList().forEach(kv -> print(kv, 0, 0));
        }
        if (!existed) {
            printError("This series of the backup has no " + (deletesOnly ? "deletion" : "version") + " of "
                    + GoText.quote(key));
        }
    }

    /**
     * Prints the changes up to a point. Returns the revision at which to continue without times, or 0 if nothing is
     * older.
     */
    private long printWithTimes(History history, ByteString key, @Nullable PointInTime to) {
        var request = ChangesRequest.newBuilder()
                .setKey(key)
                .setNewestFirst(true)
                .setDeletesOnly(deletesOnly)
                .setLimit(limit);
        return history.changes(
                request.build(),
                null,
                to,
                change -> print(change.getEvent().getKv(), change.getUnixMillis(), change.getPrecisionMillis()));
    }

    private void print(KeyValue change, long unixMillis, long precisionMillis) {
        existed = true;
        boolean deleted = change.getVersion() == 0;
        if (deletesOnly && !deleted) return;
        printed++;
        var time = unixMillis == 0 ? "" : ", " + PointInTime.periodText(unixMillis, precisionMillis);
        if (format().equals("json")) {
            var json = GoJson.object(change, false);
            if (unixMillis != 0) json.put("unix_millis", unixMillis);
            if (precisionMillis != 0) json.put("precision_millis", precisionMillis);
            println(deleted ? json.put("deleted", true) : json);
        } else if (deleted) {
            println("revision " + change.getModRevision() + ", deleted" + time);
        } else {
            println("revision " + change.getModRevision() + ", version " + change.getVersion() + time);
            kubernetes.printValue(change);
        }
    }

    /** Returns the last change up to this revision, with version 0 for a deletion; null if the server has none. */
    private @Nullable KeyValue lastChange(ByteString key, long revision) {
        try {
            var request = RangeRequest.newBuilder().setKey(key).setRevision(revision);
            var found = call(KVGrpc.getRangeMethod(), request.build());
            if (found.getKvsCount() > 0) return found.getKvs(0);
        } catch (RpcException e) {
            if (!e.is(EtcdError.COMPACTED)) throw e;
            compacted = true;
            return null;
        }
        if (deletions == null) deletions = deletions(key, 1, revision);
        var deleted = deletions.floor(revision);
        return deleted == null
                ? null
                : KeyValue.newBuilder().setKey(key).setModRevision(deleted).build();
    }

    /**
     * Replays the deletions with a watch, because no range request can find them. A progress notification marks their
     * end; the server ignores requests for one until the watch has caught up (spec W-20, W-23).
     */
    private NavigableSet<Long> deletions(ByteString key, long from, long to) {
        var watch = WatchCreateRequest.newBuilder()
                .setKey(key)
                .setStartRevision(from)
                .addFilters(FilterType.NOPUT);
        var progress = WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build();
        var timeout = flags().timeoutOr(DEFAULT_WATCH_TIMEOUT);
        long started = System.nanoTime();
        var found = new TreeSet<Long>();
        try (var stream = client().stream(WatchGrpc.getWatchMethod())) {
            stream.send(WatchRequest.newBuilder().setCreateRequest(watch).build(), false);
            while (timeout.isZero() || System.nanoTime() - started < timeout.toNanos()) {
                var response = stream.poll(PROGRESS_INTERVAL_NANOS);
                if (response == null) {
                    stream.send(progress, false);
                } else if (response.getCanceled()) {
                    if (response.getCompactRevision() <= from) throw CommandException.error(response.getCancelReason());
                    compacted = true;
                    return deletions(key, response.getCompactRevision(), to);
                } else if (response.getEventsCount() > 0) {
                    response.getEventsList()
                            .forEach(event -> found.add(event.getKv().getModRevision()));
                } else if (!response.getCreated() && response.getHeader().getRevision() >= to) {
                    return found;
                }
            }
        }
        throw CommandException.error(EtcdError.DEADLINE_EXCEEDED.text());
    }
}
