package io.actd.extensions.backup;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalEntryReader;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.protocol.extension.ReadLogResponseOrBuilder;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Serves ReadLog from a member's WAL. A snapshot and the entries after it determine all replicated state, so a backup
 * that has both needs to know no command and no table. Thread-safe.
 */
public final class AppliedLog {
    private static final int PAGE_BYTES = 1 << 20;

    private final Wal wal;
    private final WalEntryReader reader;
    private final long incarnation;

    /** Creates the reader for a member of the cluster incarnation with this ID. It needs no closing. */
    AppliedLog(Wal wal, long incarnation) {
        this.wal = wal;
        this.reader = new WalEntryReader(wal);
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
        wal.retainSegments();
        var page = ReadLogResponse.newBuilder().setIncarnation(incarnation);
        try {
            var entries = afterIndex > 0 && afterIndex < applied
                    ? reader.read(afterIndex + 1, applied, PAGE_BYTES).entries()
                    : List.<Entry>of();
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
    private static ReadLogResponse.Entry.Builder encode(Entry entry) {
        var encoded = ReadLogResponse.Entry.newBuilder()
                .setTerm(entry.term())
                .setConfChange(entry.type() == Entry.Type.CONF_CHANGE);
        if (!encoded.getConfChange() && hasToken(CommandPayload.decode(entry.payload()))) return encoded;
        return encoded.setPayload(
                UnsafeByteOperations.unsafeWrap(entry.payload().bytes()));
    }

    private static boolean hasToken(InternalRaftRequest command) {
        return command.hasAuthenticate()
                || !command.getTokenRevoke().getSimpleToken().isEmpty();
    }

    /** Returns the entry with this log index, which must be in the page. */
    public static Entry entry(ReadLogResponse page, long index) {
        var entry = page.getEntries((int) (index - page.getAfterIndex() - 1));
        var type = entry.getConfChange() ? Entry.Type.CONF_CHANGE : Entry.Type.NORMAL;
        return new Entry(
                entry.getTerm(), index, type, Payload.of(entry.getPayload().toByteArray()));
    }

    /** Returns the index after which the next page begins. */
    public static long lastIndex(ReadLogResponseOrBuilder page) {
        return page.getAfterIndex() + page.getEntriesCount();
    }
}
