package io.actd.extensions.backup.tool;

import io.actd.extensions.backup.LogPages;
import io.actd.extensions.backup.files.LogEnd;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.grpc.Status.Code;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Fetches a cluster's log entries for one series of a backup, without gaps, from any member. Not thread-safe. */
final class LogFetcher {
    private ReadLogResponse last;
    private @Nullable Predicate<ReadLogResponse.Entry> isLastEntry;
    private long revision;

    /**
     * Continues after a page.
     *
     * @param isLastEntry recognizes the entry with which the saved log ends, if it is known
     * @param revision a revision that the saved log includes
     */
    private LogFetcher(ReadLogResponse last, @Nullable Predicate<ReadLogResponse.Entry> isLastEntry, long revision) {
        this.last = last;
        this.isLastEntry = isLastEntry;
        this.revision = revision;
    }

    /** Continues after the last page of a plain backup, and its last entry if that is known. */
    static LogFetcher after(ReadLogResponse page, ReadLogResponse.@Nullable Entry lastEntry, long revision) {
        return new LogFetcher(page, lastEntry == null ? null : lastEntry::equals, revision);
    }

    /** Continues where an encrypted backup ends. */
    static LogFetcher after(LogEnd end) {
        long mark = end.entryMark();
        return new LogFetcher(end.page(), mark == 0 ? null : entry -> LogEnd.mark(entry) == mark, end.revision());
    }

    /** Starts at the end of the server's log. Returns null if the server does not serve its log, like etcd. */
    static @Nullable LogFetcher atEnd(RpcClient client) {
        try {
            var end = read(client, ReadLogRequest.newBuilder());
            return new LogFetcher(end, null, end.getAppliedRevision());
        } catch (RpcException e) {
            if (e.code() == Code.UNIMPLEMENTED) return null;
            throw e;
        }
    }

    private static ReadLogResponse read(RpcClient client, ReadLogRequest.Builder request) {
        return client.call(ExtensionGrpc.getReadLogMethod(), request.build());
    }

    /** Returns an empty page that ends where the next one begins. */
    ReadLogResponse position() {
        return last.toBuilder()
                .setAfterIndex(LogPages.lastIndex(last))
                .clearEntries()
                .build();
    }

    /** Returns the highest revision that the fetched entries are known to include. */
    long revision() {
        return revision;
    }

    /** Returns the ID of the log, which changes with each bootstrap and each restore. */
    long incarnation() {
        return last.getIncarnation();
    }

    /**
     * Throws if the last entry has changed. That happens when a cluster is rolled back to a copy of its data
     * directories.
     */
    void requireSameLog(RpcClient client) throws HistoryGapException {
        if (isLastEntry == null) return;
        long index = LogPages.lastIndex(last);
        var page = read(client, ReadLogRequest.newBuilder().setAfterIndex(index - 1));
        if (page.getEntriesCount() > 0 && !isLastEntry.test(page.getEntries(0))) {
            throw new HistoryGapException("log entry " + index + " has changed: the store was restored");
        }
    }

    /** Returns the next page, which is empty if the server has no further entries. */
    ReadLogResponse fetch(RpcClient client, long backupAgeMillis) throws HistoryGapException {
        long index = LogPages.lastIndex(last);
        var page = read(client, ReadLogRequest.newBuilder().setAfterIndex(index).setBackupAgeMillis(backupAgeMillis));
        if (page.getIncarnation() != last.getIncarnation()) {
            throw new HistoryGapException("the cluster has another log: the store was restored");
        }
        if (page.getAfterIndex() != index) {
            throw new HistoryGapException("the server does not have the log entries after " + index);
        }
        last = page;
        if (page.getEntriesCount() > 0) isLastEntry = page.getEntriesList().getLast()::equals;
        revision = Math.max(revision, page.getAppliedRevision());
        return page;
    }
}
