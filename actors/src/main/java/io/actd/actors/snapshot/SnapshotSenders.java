package io.actd.actors.snapshot;

import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.supervision.Supervision;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.peer.PeerProto.SnapshotAck;
import io.actd.raft.SnapshotMetadata;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The leader's snapshot transfers in progress, at most one per peer. The actor that owns this object is the senders'
 * parent.
 */
public final class SnapshotSenders<C> {
    /** Without a transfer, entries are timed at most this often, because each measurement costs a thread switch. */
    private static final long IDLE_SAMPLE_INTERVAL_NANOS = Duration.ofMillis(50).toNanos();

    private record Running(long transferId, ActorRef<SnapshotSender.Command> sender) {}

    private final ActorContext<C> context;
    private final SnapshotDependencies source;
    private final Clock clock;
    private final ActorRef<SnapshotSender.Finished> finishedAdapter;
    private final Function<SnapshotSender.Finished, C> wrapFinished;
    private final Map<Long, Running> running = new HashMap<>();
    private final SnapshotPacer pacer;

    private final LongSupplier transferIds;

    /** The entry whose commit is being timed, or 0 if there is none. */
    private long timedIndex;

    private long timedSinceNanos;

    /**
     * Creates an instance that spawns senders as children of {@code context}.
     *
     * @param wrapFinished wraps a transfer's result in a message for the owner, which then calls {@link #onFinished}
     */
    public SnapshotSenders(
            ActorContext<C> context,
            SnapshotDependencies source,
            LongSupplier transferIds,
            Function<SnapshotSender.Finished, C> wrapFinished) {

        this.context = context;
        this.clock = source.environment().clock();
        this.timedSinceNanos = clock.nanoTime() - IDLE_SAMPLE_INTERVAL_NANOS;
        this.source = source;
        this.pacer = new SnapshotPacer(source.settings().chunkBytes());
        this.wrapFinished = wrapFinished;
        this.finishedAdapter = context.messageAdapter(SnapshotSender.Finished.class, wrapFinished::apply);
        this.transferIds = transferIds;
    }

    /**
     * Returns the IDs for all transfers of a process. A later process has higher ones, so that a receiver recognizes a
     * delayed chunk.
     */
    public static LongSupplier newTransferIds(Clock clock) {
        return new AtomicLong(clock.epochMillis() << 16)::incrementAndGet;
    }

    /** Starts sending a snapshot to the peer, silently canceling any transfer to it. */
    public void start(long peer) {
        stop(peer);
        long id = transferIds.getAsLong();
        var name = "snapshot-sender-" + id;
        var behavior = Supervision.stopOnFailure(
                SnapshotSender.create(new SnapshotSender.Transfer(source, peer, id, pacer, finishedAdapter)),
                source.environment().failpoints());
        var sender = context.spawn(behavior, name, StoreFlusher.DISPATCHER);
        // Reports a sender that crashes or fails to start. After a normal finish this message is stale and ignored.
        context.watchWith(
                sender, wrapFinished.apply(new SnapshotSender.Finished(peer, id, SnapshotMetadata.NONE, false)));
        running.put(peer, new Running(id, sender));
    }

    /** Forwards a receiver's acknowledgement to its current sender, which ignores those of other transfers. */
    public void onAck(long peer, SnapshotAck ack) {
        var transfer = running.get(peer);
        if (transfer != null) transfer.sender().tell(new SnapshotSender.Acknowledged(ack));
    }

    /** Removes a finished transfer. Returns false if the message is stale. */
    public boolean onFinished(SnapshotSender.Finished finished) {
        var transfer = running.get(finished.peer());
        if (transfer == null || transfer.transferId() != finished.transferId()) return false;
        running.remove(finished.peer());
        return true;
    }

    /**
     * Records that the leader has appended this entry. The latency of one entry at a time is measured to pace the
     * transfers.
     */
    public void onAppended(long index) {
        if (timedIndex != 0) return;
        long now = clock.nanoTime();
        if (running.isEmpty() && now - timedSinceNanos < IDLE_SAMPLE_INTERVAL_NANOS) return;
        timedIndex = index;
        timedSinceNanos = now;
    }

    /** Returns whether a measurement waits for {@link #onApplied}. */
    public boolean isTimingEntry() {
        return timedIndex != 0;
    }

    /** Records that all entries up to this index are applied. */
    public void onApplied(long index) {
        if (timedIndex == 0 || index < timedIndex) return;
        timedIndex = 0;
        long now = clock.nanoTime();
        pacer.onCommit(now - timedSinceNanos, !running.isEmpty(), now);
    }

    /** Cancels all transfers after this member has lost leadership. */
    public void stopAll() {
        for (var peer : running.keySet().toArray(Long[]::new)) stop(peer);
    }

    private void stop(long peer) {
        var transfer = running.remove(peer);
        if (transfer != null) context.stop(transfer.sender());
    }
}
