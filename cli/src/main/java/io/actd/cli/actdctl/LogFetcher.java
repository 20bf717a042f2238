package io.actd.cli.actdctl;

import io.actd.cli.rpc.RpcClient;
import io.actd.cli.rpc.RpcException;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.statemachine.snapshot.AppliedLog;
import java.io.IOException;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Fetches a cluster's log entries for one series of a backup, without gaps, from any member. Not thread-safe. */
final class LogFetcher {
    /** Lets entries accumulate, so that a busy member does not serve a call for each. */
    private static final long MIN_INTERVAL_NANOS = 20_000_000;

    private ReadLogResponse last;
    private long coveredRevision;
    private long dueNanos = System.nanoTime();

    /** Continues after this page. */
    LogFetcher(ReadLogResponse last) {
        this.last = last;
    }

    /** Starts at the end of the server's log. Returns null if the server does not serve its log, like etcd. */
    static @Nullable LogFetcher atEnd(RpcClient client) {
        try {
            return new LogFetcher(readEnd(client));
        } catch (RpcException e) {
            if (e.code() == RpcException.UNIMPLEMENTED) return null;
            throw e;
        }
    }

    private static ReadLogResponse readEnd(RpcClient client) {
        return client.call(ExtensionGrpc.getReadLogMethod(), ReadLogRequest.getDefaultInstance());
    }

    /** Returns an empty page that ends where the next one begins. */
    ReadLogResponse position() {
        return last.toBuilder()
                .setAfterIndex(AppliedLog.lastIndex(last))
                .clearEntries()
                .build();
    }

    /** Fetches the entry that wrote this revision, unless it has it. It ends even if writes arrive faster than pages. */
    void fetchThrough(long revision, RpcClient client, BackupMetrics progress, BackupJobs.RecordSink records)
            throws IOException, HistoryGapException {
        while (revision > Math.max(last.getAppliedRevision(), coveredRevision)) {
            fetch(client, progress, records);
            var end = last.getAppliedRevision() > 0 ? last : readEnd(client);
            while (AppliedLog.lastIndex(last) < AppliedLog.lastIndex(end)) fetch(client, progress, records);
            coveredRevision = end.getAppliedRevision();
        }
    }

    /** Fetches one page, and returns whether it had entries, in which case it was appended. */
    boolean fetch(RpcClient client, BackupMetrics progress, BackupJobs.RecordSink records)
            throws IOException, HistoryGapException {
        if (last.getAppliedRevision() > 0) LockSupport.parkNanos(dueNanos - System.nanoTime());
        dueNanos = System.nanoTime() + MIN_INTERVAL_NANOS;
        long index = AppliedLog.lastIndex(last);
        var request = ReadLogRequest.newBuilder().setAfterIndex(index).setBackupAgeMillis(progress.ageMillis());
        var page = client.call(ExtensionGrpc.getReadLogMethod(), request.build());
        if (page.getIncarnation() != last.getIncarnation())
            throw new HistoryGapException("the cluster has another log: the store was restored");
        if (page.getAfterIndex() != index)
            throw new HistoryGapException("the server does not have the log entries after " + index);
        if (page.getEntriesCount() > 0) records.append(page);
        last = page;
        return page.getEntriesCount() > 0;
    }
}
