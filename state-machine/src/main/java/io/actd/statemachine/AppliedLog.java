package io.actd.statemachine;

import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalEntryReader;
import io.actd.persistence.wal.WalExtension;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import java.io.IOException;
import java.util.List;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Reads the entries that a member has applied from its WAL. It needs no closing. Not thread-safe. */
@ExtensionApi
public final class AppliedLog {
    /** An entry of the log. Its payload must not be modified. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record LogEntry(long term, long index, boolean isConfChange, byte[] payload) {
        /** Returns the command, or the default instance for a configuration change. */
        public InternalRaftRequest command() {
            return isConfChange ? InternalRaftRequest.getDefaultInstance() : decode(payload);
        }

        /** Returns the form in which a {@link StateMachine} applies the entry. */
        public Entry toRaftEntry() {
            return new Entry(
                    term, index, isConfChange ? Entry.Type.CONF_CHANGE : Entry.Type.NORMAL, Payload.of(payload));
        }
    }

    private final Wal wal;
    private final WalEntryReader reader;

    /** Creates a reader for the member in this actor system, which must have opened its files. */
    public AppliedLog(ClassicActorSystemProvider system) {
        this.wal = WalExtension.get(system).wal();
        this.reader = new WalEntryReader(wal);
    }

    /**
     * Returns the command in the payload of an entry that is no configuration change; the default instance for a no-op.
     *
     * @throws IllegalStateException if the payload is malformed
     */
    public static InternalRaftRequest decode(byte[] payload) {
        return CommandPayload.decode(Payload.of(payload));
    }

    /** Makes the WAL keep its last segments readable from now on, also if no peer needs them. */
    public void retain() {
        wal.retainSegments();
    }

    /**
     * Returns about {@code maxBytes} of entries from an index on, or none if the WAL no longer has that one. Blocking
     * I/O.
     *
     * @param lastIndex the last entry to read, which must be applied and durable in the WAL
     * @throws IOException if the disk fails, or the WAL releases the entries meanwhile
     */
    public List<LogEntry> read(long firstIndex, long lastIndex, int maxBytes) throws IOException {
        return reader.read(firstIndex, lastIndex, maxBytes).entries().stream()
                .map(entry -> new LogEntry(
                        entry.term(),
                        entry.index(),
                        entry.type() == Entry.Type.CONF_CHANGE,
                        entry.payload().bytes()))
                .toList();
    }
}
