package io.actd.actors.snapshot;

import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.peer.PeerMessage.SnapshotAck;
import io.actd.actors.supervision.Supervision;
import io.actd.persistence.environment.Failpoints;
import io.actd.raft.SnapshotMetadata;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The transfers of the store that a leader has under way, at most one per peer. The actor that owns this object is the
 * parent of the senders.
 */
public final class SnapshotSenders<C> {
    private record Transfer(long transferId, ActorRef<SnapshotSender.Command> sender) {}

    private final ActorContext<C> context;
    private final SnapshotSource source;
    private final Failpoints failpoints;
    private final ActorRef<SnapshotSender.Finished> finishedAdapter;
    private final Function<SnapshotSender.Finished, C> wrapFinished;
    private final Map<Long, Transfer> running = new HashMap<>();
    /** When a store was last delivered to a peer. Only recent deliveries are kept. */
    private final Map<Long, Long> deliveredNanos = new HashMap<>();

    private long lastTransferId;

    /**
     * @param wrapFinished makes the message that tells the owner of the end of a transfer; the owner then calls
     *     {@link #onFinished}
     */
    public SnapshotSenders(
            ActorContext<C> context,
            SnapshotSource source,
            Failpoints failpoints,
            Function<SnapshotSender.Finished, C> wrapFinished) {
        this.context = context;
        this.failpoints = failpoints;
        this.source = source;
        this.wrapFinished = wrapFinished;
        this.finishedAdapter = context.messageAdapter(SnapshotSender.Finished.class, wrapFinished::apply);
        // Later processes begin with higher ids, so that a receiver can tell a new transfer from a late chunk.
        this.lastTransferId = source.clock().epochMillis() << 16;
    }

    /**
     * Sends the store to that peer. A transfer to it that is under way ends without notice. If the peer got a store
     * just before, this one is sent at full speed: clients write so much that the log behind the first store was
     * already gone.
     */
    public void start(long peer) {
        stop(peer);
        long id = ++lastTransferId;
        var name = "snapshot-sender-" + id;
        long recentCutoffNanos =
                source.clock().nanoTime() - source.settings().targetDuration().toNanos();
        deliveredNanos.values().removeIf(delivered -> delivered - recentCutoffNanos < 0);
        boolean throttled = !deliveredNanos.containsKey(peer);
        var behavior = Supervision.stopOnFailure(
                SnapshotSender.create(source, peer, id, throttled, finishedAdapter), failpoints);
        var sender = context.spawn(behavior, name, StoreFlusher.dispatcher());
        // Reports a sender that fails or cannot even begin. After a regular end this message is late and ignored.
        context.watchWith(
                sender, wrapFinished.apply(new SnapshotSender.Finished(peer, id, SnapshotMetadata.NONE, false)));
        running.put(peer, new Transfer(id, sender));
    }

    /** As {@link #start}, unless a transfer to that peer is under way. */
    public void startIfIdle(long peer) {
        if (!running.containsKey(peer)) start(peer);
    }

    /** Passes the answer of a receiver to its sender. Drops it if that transfer is over. */
    public void onAck(SnapshotAck ack) {
        var transfer = running.get(ack.from());
        if (transfer != null && transfer.transferId() == ack.transferId()) {
            transfer.sender().tell(new SnapshotSender.Acknowledged(ack));
        }
    }

    /** True if this ended a transfer under way; false if the message is late. */
    public boolean onFinished(SnapshotSender.Finished finished) {
        var transfer = running.get(finished.peer());
        if (transfer == null || transfer.transferId() != finished.transferId()) return false;
        running.remove(finished.peer());
        if (finished.delivered())
            deliveredNanos.put(finished.peer(), source.clock().nanoTime());
        return true;
    }

    /** This member leads no longer: ends all transfers. */
    public void stopAll() {
        for (var peer : running.keySet().toArray(Long[]::new)) stop(peer);
    }

    private void stop(long peer) {
        var transfer = running.remove(peer);
        if (transfer != null) context.stop(transfer.sender());
    }
}
