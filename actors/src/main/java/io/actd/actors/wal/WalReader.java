package io.actd.actors.wal;

import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalEntryReader;
import io.actd.raft.Effect;
import io.actd.raft.EntryId;
import io.actd.raft.Event;
import java.io.IOException;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads entries from the WAL that a peer needs and the leader no longer has in memory.
 *
 * <p>Only the {@code RaftNode} sends to it: one {@link Read} per peer at a time, of at most one message's size. If the
 * entries cannot be read, the response is empty and the leader sends a snapshot instead. Runs on the blocking
 * dispatcher.
 */
public final class WalReader {
    private static final Logger log = LoggerFactory.getLogger(WalReader.class);

    /** Reads the requested entries. Always gets exactly one response. */
    public record Read(Effect.ReadLog request, ActorRef<Event.LogRead> replyTo) {}

    private WalReader() {}

    /** Creates the reader, which must be spawned on the blocking dispatcher. */
    public static Behavior<Read> create(Wal wal) {
        return Behaviors.setup(context -> {
            var reader = new WalEntryReader(wal);
            return Behaviors.receiveMessage(read -> {
                read.replyTo().tell(read(reader, read.request()));
                return Behaviors.same();
            });
        });
    }

    private static Event.LogRead read(WalEntryReader reader, Effect.ReadLog request) {
        try {
            var result = reader.read(request.fromIndex(), request.toIndex(), request.maxBytes());
            return new Event.LogRead(request.peer(), result.previous(), result.entries());
        } catch (IOException | CorruptWalException e) {
            log.warn("failed to read WAL entries from index {}", request.fromIndex(), e);
            return new Event.LogRead(request.peer(), EntryId.ZERO, List.of());
        }
    }
}
