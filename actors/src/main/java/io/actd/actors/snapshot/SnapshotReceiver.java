package io.actd.actors.snapshot;

import io.actd.actors.api.SnapshotMetrics;
import io.actd.actors.applier.ReceivedSnapshot;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerMessage.SnapshotAck;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.snapshot.CorruptSnapshotException;
import io.actd.persistence.snapshot.StoreDirectories;
import io.actd.persistence.state.StateMachine;
import io.actd.raft.SnapshotMetadata;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Receives copies of the store from leaders, and loads the last complete copy when the rules want it installed.
 *
 * <p>Senders: the inbox of peers sends {@link Chunk}, the {@code RaftNode} {@link Open}, the {@code CorruptionChecker}
 * {@link OpenLast}. Bounds: one transfer at a time, limited by its sender's window; a newer transfer replaces it (D18).
 * Failures: if a transfer fails, its sender is told and the received part is removed; if this actor fails, the member
 * stops. Runs on the blocking dispatcher.
 */
public final class SnapshotReceiver extends AbstractMatchingBehavior<SnapshotReceiver.Command> {
    public sealed interface Command {}

    /** A slice of a copy arrived. */
    public record Chunk(SnapshotChunk chunk) implements Command {}

    /** The rules want the store of this mark installed: load it. */
    public record Open(SnapshotMetadata mark, ActorRef<Answer> replyTo) implements Command {}

    /** The member's store is corrupt: load the last copy that arrived whole. Answered only if there is one. */
    public record OpenLast(ActorRef<Answer> replyTo) implements Command {}

    private enum Tick implements Command {
        INSTANCE
    }

    /** The answer to {@link Open}. */
    public sealed interface Answer {
        SnapshotMetadata mark();
    }

    /** The store is open. It counts once the log has its mark. */
    public record Opened(SnapshotMetadata mark, ReceivedSnapshot store) implements Answer {}

    /** The store is not here: it did not arrive whole, or a newer one did. */
    public record NotAtHand(SnapshotMetadata mark) implements Answer {}

    /** The parts that the receiver works with. */
    public record Parts(
            PeerIdentity self,
            PeerTransport peers,
            StateMachine state,
            StoreDirectories stores,
            Environment environment,
            SnapshotSettings settings,
            SnapshotMetrics metrics) {}

    /** A copy that arrived whole and is durable. It stays open, since it is likely to be wanted soon. */
    private record Complete(SnapshotMetadata mark, Backend engine) {}

    private final Parts parts;
    /** The highest transfer id of each sender: other transfers up to that id are over. Cleared after a long silence. */
    private final Map<Long, Long> lastTransferIds = new HashMap<>();

    private long transferHeardNanos;
    private @Nullable IncomingSnapshot current;
    private @Nullable Complete complete;
    /** The store that is open and on its way to the applier. */
    private @Nullable Opened opened;

    private SnapshotReceiver(ActorContext<Command> context, TimerScheduler<Command> timers, Parts parts) {
        super(context);
        context.setLoggerName(SnapshotReceiver.class); // with timers the logger would get another name
        this.parts = parts;
        this.transferHeardNanos = now();
        timers.startTimerWithFixedDelay(
                Tick.INSTANCE, parts.settings().patience().dividedBy(10));
    }

    public static Behavior<Command> create(Parts parts) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new SnapshotReceiver(context, timers, parts)));
    }

    /** Where this actor must run: it blocks. */
    public static DispatcherSelector dispatcher() {
        return StoreFlusher.dispatcher();
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Chunk(SnapshotChunk chunk) -> onChunk(chunk);
            case Open open -> onOpen(open);
            case OpenLast open -> {
                if (complete != null && !isApplied(complete.mark())) onOpen(new Open(complete.mark(), open.replyTo()));
            }
            case Tick tick -> onTick();
        }
        return this;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PostStop) {
            drop(current);
            if (complete != null) complete.engine().close();
            if (opened != null && !isApplied(opened.mark()))
                opened.store().state().close();
        }
        return this;
    }

    // ---- receiving

    private void onChunk(SnapshotChunk chunk) {
        if (isAtHand(chunk.mark())) {
            acknowledge(chunk, chunk.seq() + 1, true);
        } else if (current != null && current.isOf(chunk)) {
            take(current, chunk);
        } else if (chunk.transferId() <= lastTransferIds.getOrDefault(chunk.from(), 0L)) {
            refuse(chunk, "the transfer is over");
        } else if (chunk.seq() > 0) {
            // The first chunk is lost, or this process is newer than the transfer.
            acknowledge(chunk, 0, false);
        } else {
            begin(chunk);
        }
    }

    /** True if this copy need not be sent: it is applied, about to be applied, or already here. */
    private boolean isAtHand(SnapshotMetadata mark) {
        return isApplied(mark)
                || (opened != null && mark.index() <= opened.mark().index())
                || (complete != null && mark.id().equals(complete.mark().id()));
    }

    private boolean isApplied(SnapshotMetadata mark) {
        return mark.index() <= parts.state().appliedIndex();
    }

    private void begin(SnapshotChunk first) {
        drop(current);
        current = null;
        lastTransferIds.put(first.from(), first.transferId());
        parts.metrics().receiving(first.from());
        try {
            if (complete != null && complete.mark().index() == first.mark().index()) removeComplete();
            var builder = parts.stores().build(parts.self().clusterId(), first.mark());
            current = new IncomingSnapshot(first.from(), first.transferId(), first.mark(), builder, now());
            log(Level.INFO, first.mark(), "receiving database snapshot");
            take(current, first);
        } catch (UncheckedIOException e) {
            if (current == null) parts.metrics().notReceived(first.from());
            refuse(first, "cannot begin: " + e.getMessage());
        }
    }

    private void take(IncomingSnapshot transfer, SnapshotChunk chunk) {
        transferHeardNanos = now();
        if (chunk.seq() == transfer.nextSeq) {
            long begun = now();
            try {
                transfer.add(chunk);
            } catch (CorruptSnapshotException | UncheckedIOException e) {
                drop(transfer);
                current = null;
                refuse(chunk, String.valueOf(e.getMessage()));
                return;
            }
            if (chunk.last()) {
                parts.metrics().received(chunk.from(), now() - transfer.begunNanos, now() - begun);
                completed(transfer);
                acknowledge(chunk, transfer.nextSeq, true);
                return;
            }
        }
        acknowledge(chunk, transfer.nextSeq, false);
    }

    private void completed(IncomingSnapshot transfer) {
        current = null;
        removeComplete();
        complete = new Complete(transfer.mark, transfer.handOver());
        log(Level.INFO, transfer.mark, "received and saved database snapshot");
    }

    private void acknowledge(SnapshotChunk chunk, long nextSeq, boolean whole) {
        answer(chunk, nextSeq, whole, "");
    }

    private void refuse(SnapshotChunk chunk, String reason) {
        log(Level.WARN, chunk.mark(), "refused a part of the store: " + reason);
        answer(chunk, 0, false, reason);
    }

    private void answer(SnapshotChunk chunk, long nextSeq, boolean whole, String failure) {
        long self = parts.self().memberId();
        parts.peers().send(new SnapshotAck(self, chunk.from(), chunk.transferId(), nextSeq, whole, failure));
    }

    // ---- opening

    private void onOpen(Open open) {
        var mark = open.mark();
        if (opened != null && opened.mark().id().equals(mark.id())) {
            open.replyTo().tell(opened); // it may still wait to replace a corrupt store
            return;
        }
        if (complete == null || !complete.mark().id().equals(mark.id())) {
            open.replyTo().tell(new NotAtHand(mark));
            return;
        }
        var engine = complete.engine();
        complete = null;
        var store = load(mark, engine);
        if (store == null) {
            open.replyTo().tell(new NotAtHand(mark));
            return;
        }
        log(Level.INFO, mark, "applySnapshot: opened snapshot backend"); // spec OP-89
        opened = new Opened(mark, store);
        open.replyTo().tell(opened);
    }

    private @Nullable ReceivedSnapshot load(SnapshotMetadata mark, Backend engine) {
        try {
            var loaded = parts.state()
                    .load(new BufferedBackend(engine, parts.environment().failpoints()));
            if (loaded.mark().id().equals(mark.id()))
                return new ReceivedSnapshot(StoreDirectories.nameOf(mark.index()), loaded);
            loaded.close();
        } catch (UncheckedIOException e) {
            getContext().getLog().error("the store received up to {} cannot be loaded", mark.index(), e);
            engine.close();
        }
        return null;
    }

    // ---- cleaning up

    private void onTick() {
        if (opened != null && isApplied(opened.mark())) opened = null;
        if (complete != null && isApplied(complete.mark())) removeComplete();
        if (now() - transferHeardNanos > parts.settings().patience().toNanos()) {
            // No late chunk can come by now, and a leader whose clock was set back must be heard again some day.
            lastTransferIds.clear();
            if (current == null) return;
            log(Level.INFO, current.mark, "the leader stopped sending the store");
            drop(current);
            current = null;
        }
    }

    private void removeComplete() {
        if (complete == null) return;
        complete.engine().close();
        remove(complete.mark());
        complete = null;
    }

    private void drop(@Nullable IncomingSnapshot transfer) {
        if (transfer == null) return;
        parts.metrics().notReceived(transfer.from);
        transfer.close();
        remove(transfer.mark);
    }

    /** Removes a received store. If that fails, the next start removes it. */
    private void remove(SnapshotMetadata mark) {
        try {
            parts.stores().delete(StoreDirectories.nameOf(mark.index()));
        } catch (UncheckedIOException e) {
            getContext().getLog().warn("what is left of a received store cannot be removed", e);
        }
    }

    private void log(Level level, SnapshotMetadata mark, String what) {
        getContext()
                .getLog()
                .atLevel(level)
                .addKeyValue("snapshot-index", mark.index())
                .log(what);
    }

    private long now() {
        return parts.environment().clock().nanoTime();
    }
}
