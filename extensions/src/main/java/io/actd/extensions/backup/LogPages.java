package io.actd.extensions.backup;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.protocol.extension.ReadLogResponseOrBuilder;
import io.actd.statemachine.AppliedLog;
import io.actd.statemachine.AppliedLog.LogEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Serves ReadLog from a member's WAL. A snapshot and the entries after it determine all replicated state, so a backup
 * that has both needs to know no command and no table. Thread-safe.
 */
public final class LogPages {
    private static final int PAGE_BYTES = 1 << 20;

    private final AppliedLog log;
    private final long incarnation;

    /** Creates the reader for a member of the cluster incarnation with this ID. It needs no closing. */
    LogPages(AppliedLog log, long incarnation) {
        this.log = log;
        this.incarnation = incarnation;
    }

    /**
     * Returns the response without its header. Blocking I/O.
     *
     * @param applied the last entry to read, which must be applied and durable in the WAL
     * @param revision a revision that the log up to that entry includes
     * @throws UncheckedIOException if the disk fails, or the WAL releases the entries meanwhile
     */
    synchronized ReadLogResponse.Builder read(long afterIndex, long applied, long revision) {
        log.retain();
        var page = ReadLogResponse.newBuilder().setIncarnation(incarnation);
        try {
            var entries = afterIndex > 0 && afterIndex < applied
                    ? log.read(afterIndex + 1, applied, PAGE_BYTES)
                    : List.<LogEntry>of();
            for (var entry : entries) page.addEntries(encode(entry));
            page.setAfterIndex(entries.isEmpty() ? applied : afterIndex);
            return page.setAppliedRevision(lastIndex(page) == applied ? revision : 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Converts a log entry to its form in the response. The start and the end of a simple token become no-ops. They
     * change nothing that is stored, and a member that lags accepts the token even after its end.
     */
    private static ReadLogResponse.Entry.Builder encode(LogEntry entry) {
        var encoded = ReadLogResponse.Entry.newBuilder().setTerm(entry.term()).setConfChange(entry.isConfChange());
        if (hasToken(entry.command())) return encoded;
        return encoded.setPayload(UnsafeByteOperations.unsafeWrap(entry.payload()));
    }

    private static boolean hasToken(InternalRaftRequest command) {
        return command.hasAuthenticate()
                || !command.getTokenRevoke().getSimpleToken().isEmpty();
    }

    /** Returns the entry with this log index, which must be in the page. */
    public static LogEntry entry(ReadLogResponse page, long index) {
        var entry = page.getEntries((int) (index - page.getAfterIndex() - 1));
        return new LogEntry(
                entry.getTerm(),
                index,
                entry.getConfChange(),
                entry.getPayload().toByteArray());
    }

    /** Returns the index after which the next page begins. */
    public static long lastIndex(ReadLogResponseOrBuilder page) {
        return page.getAfterIndex() + page.getEntriesCount();
    }
}
