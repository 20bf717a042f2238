package io.actd.actors.wal;

import io.actd.actors.applier.StoreFlusher;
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
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Reads entries from the log on disk that a peer needs and the leader no longer has in memory.
 *
 * <p>Only the {@code RaftNode} sends to it: for each peer one {@link Read} at a time, of at most one message's length. If
 * entries can not be read the answer is empty, and the leader sends the peer its store instead. Blocks.
 */
public final class WalReader extends AbstractMatchingBehavior<WalReader.Read> {
    public record Read(Effect.ReadLog request, ActorRef<Event.LogRead> replyTo) {}

    private final WalEntryReader log;

    private WalReader(ActorContext<Read> context, Wal wal) {
        super(context);
        this.log = new WalEntryReader(wal);
    }

    public static Behavior<Read> create(Wal wal) {
        return Behaviors.setup(context -> new WalReader(context, wal));
    }

    /** The dispatcher for this actor, which blocks. */
    public static DispatcherSelector dispatcher() {
        return StoreFlusher.dispatcher();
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
            getContext().getLog().warn("cannot read the log from entry {} on", request.fromIndex(), e);
            return new Event.LogRead(request.peer(), EntryId.ZERO, List.of());
        }
    }
}
