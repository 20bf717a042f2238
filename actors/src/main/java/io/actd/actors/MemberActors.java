package io.actd.actors;

import io.actd.actors.api.MemberEvent;
import io.actd.actors.cluster.AttributePublisher;
import io.actd.actors.corruption.CorruptionChecker;
import io.actd.actors.corruption.StoreRepairer;
import io.actd.actors.forwarding.LeaderForwarder;
import io.actd.actors.health.DelayMonitor;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.raft.RaftNode;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.Envelope;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The running actors of a member, as the {@link MemberSpawner} has started them.
 *
 * @param onReachabilityChanged notifies the actors of the extensions
 * @param recoverable these actors are not restarted alone, but the member can rebuild their state from its files
 */
record MemberActors(
        MemberFacade facade,
        MemberShutdown shutdown,
        PeerTransport peers,
        RequestActors requests,
        ActorRef<SnapshotReceiver.Command> receiver,
        ActorRef<CorruptionChecker.Command> corruptionChecker,
        ActorRef<StoreRepairer.Command> repairer,
        ActorRef<DelayMonitor.Command> delayMonitor,
        ActorRef<AttributePublisher.Command> publisher,
        Runnable onReachabilityChanged,
        Set<ActorRef<?>> recoverable) {

    ActorRef<RaftNode.Command> raftNode() {
        return requests.raftNode();
    }

    /** Notifies the actors that need a leader that it has changed, or that there is none. */
    void onLeaderChanged() {
        requests.forwarder().tell(new LeaderForwarder.LeaderChanged());
        publisher.tell(new AttributePublisher.LeaderChanged());
    }

    /**
     * Fails the pending proposals, and after a graceful stop tells the peers that this member leaves. Called when all
     * actors have stopped, so that no message to a peer can follow the announcement.
     */
    void onStopped(boolean graceful) {
        facade.close();
        if (!graceful) return;
        var body = PeerProto.Leaving.newBuilder();
        facade.listener().onEvent(new MemberEvent.Leaving(body));
        var leaving = Envelope.newBuilder().setLeaving(body);
        for (var other : facade.state().members().all()) {
            if (other.getID() != facade.memberId()) {
                peers.send(new PeerMessage.Protobuf(facade.memberId(), other.getID(), leaving));
            }
        }
    }
}
