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
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Reads entries from the WAL that a peer needs and the leader no longer has in memory.
 *
 * <p>Only the {@code RaftNode} sends to it: one {@link Read} per peer at a time, of at most one message's size. If the
 * entries cannot be read, the response is empty and the leader sends a snapshot instead. Runs on the blocking
 * dispatcher.
 */
public final class WalReader extends AbstractMatchingBehavior<WalReader.Read> {
    /** Reads the requested entries. Always gets exactly one response. */
    public record Read(Effect.ReadLog request, ActorRef<Event.LogRead> replyTo) {}

    private final WalEntryReader log;

    private WalReader(ActorContext<Read> context, Wal wal) {
        super(context);
        this.log = new WalEntryReader(wal);
    }

    /** Creates the reader, which must be spawned on the blocking dispatcher. */
    public static Behavior<Read> create(Wal wal) {
        return Behaviors.setup(context -> new WalReader(context, wal));
    }

    @Override
    public Behavior<Read> onMessage(Read read) {
        read.replyTo().tell(read(read.request()));
        return this;
    }

    private Event.LogRead read(Effect.ReadLog request) {
        try {
            var result = log.read(request.fromIndex(), request.toIndex(), request.maxBytes());
            return new Event.LogRead(request.peer(), result.previous(), result.entries());
        } catch (IOException | CorruptWalException e) {
            getContext().getLog().warn("failed to read WAL entries from index {}", request.fromIndex(), e);
            return new Event.LogRead(request.peer(), EntryId.ZERO, List.of());
        }
    }
}
