package io.actd.actors;

import io.actd.actors.api.HealthReport;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.Problem;
import io.actd.actors.corruption.CorruptionChecker;
import io.actd.actors.corruption.StoreRepairer;
import io.actd.actors.forwarding.LeaderForwarder;
import io.actd.actors.health.DelayMonitor;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.Reachability;
import io.actd.actors.raft.RaftNode;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.peer.PeerProto;
import io.actd.raft.Event;
import io.actd.raft.Message;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Routes peer messages to the actors that handle them. It is not an actor itself, which saves one mailbox hop per
 * message.
 *
 * <p>Until the actors are attached it drops every message, as if the process had not started yet.
 */
final class PeerMessageRouter implements PeerListener {

    private final MemberFacade member;
    private final ActorRef<Member.Command> guardian;
    private final PeerConnections connections;

    private volatile @Nullable MemberActors actors;

    PeerMessageRouter(MemberFacade member, ActorRef<Member.Command> guardian) {
        this.member = member;
        this.guardian = guardian;
        this.connections = member.connections();
    }

    void attach(MemberActors all) {
        actors = all;
    }

    @Override
    public void onMessage(PeerMessage message) {
        connections.recordMessage(message.from());
        var to = actors;
        if (to == null) return;
        switch (message) {
            case PeerMessage.Raft raft -> {
                connections.recordRaftMessage();
                if (accepts(raft.message())) to.raftNode().tell(new RaftNode.Receive(raft.message()));
            }
            case PeerMessage.RepeatedProposal(var proposal, long batchId) ->
                to.raftNode().tell(new RaftNode.ProposalResent(proposal, batchId));
            case PeerMessage.SnapshotChunk chunk -> to.receiver().tell(new SnapshotReceiver.Chunk(chunk));
            case PeerMessage.Protobuf other -> route(other, to);
        }
    }

    private void route(PeerMessage.Protobuf message, MemberActors to) {
        long peer = message.from();
        var in = message.envelope();
        switch (in.getBodyCase()) {
            case ALIVE -> onAlive(peer, in.getAlive(), to);
            case LEAVING -> onLeaving(peer, in.getLeaving(), to);
            case PROPOSALS_REJECTED ->
                to.raftNode().tell(new RaftNode.ProposalsRejected(in.getTerm(), in.getProposalsRejected()));
            case SNAPSHOT_ACK -> to.raftNode().tell(new RaftNode.SnapshotAcknowledged(peer, in.getSnapshotAck()));
            case LEADER_BATCH -> to.requests().forwarder().tell(new LeaderForwarder.FromPeer(peer, in));
            case HASH_REQUEST ->
                to.corruptionChecker().tell(new CorruptionChecker.Requested(peer, in.getHashRequest()));
            case HASH_MISMATCH -> to.corruptionChecker().tell(new CorruptionChecker.Outvoted());
            case RECORD_REQUEST -> to.repairer().tell(new StoreRepairer.Requested(message));
            case STATUS_REQUEST, REPORT_REQUEST -> to.requests().queries().onRequest(message);
            case STATUS_RESPONSE, REPORT_RESPONSE, HASH_RESPONSE, RECORD_RESPONSE ->
                to.requests().queries().onResponse(message);
            default -> throw new IllegalArgumentException("no actor handles " + in.getBodyCase());
        }
    }

    private void onLeaving(long peer, PeerProto.Leaving leaving, MemberActors to) {
        member.listener().onEvent(new MemberEvent.PeerLeft(peer, leaving));
        connections.recordShutdown(peer);
        to.raftNode().tell(new RaftNode.PeerLeft(peer));
    }

    private void onAlive(long peer, PeerProto.Alive alive, MemberActors to) {
        if (!alive.getVersion().isEmpty()) connections.recordVersion(peer, ServerVersion.parse(alive.getVersion()));
        to.requests().peerList().introduce(new PeerAddress(peer, alive.getPeerUrlsList()));
        connections.recordHealth(peer, HealthReport.decode(alive.getHealth()));
        to.delayMonitor().tell(new DelayMonitor.Reported(peer, alive.getHealth()));
        if (alive.getRevisionsCount() > 0) {
            to.corruptionChecker().tell(new CorruptionChecker.Revisions(peer, alive.getRevisionsMap()));
        }
    }

    /**
     * Returns whether to pass a message to Raft. A member that cannot take more entries ignores heartbeats too, so that
     * the leader treats it as down, and sends it none. It still votes, but cannot win an election.
     */
    private boolean accepts(Message message) {
        var fitness = member.serviceStatus().fitness();
        boolean full = fitness.has(Problem.FULL_DISK) || fitness.has(Problem.FULL_HEAP);
        return !full || member.status().isLeader() || message instanceof Message.RequestVote;
    }

    @Override
    public void onUnreachable(long peer) {
        var to = actors;
        if (to != null) to.raftNode().tell(new RaftNode.PeerUnreachable(peer));
    }

    @Override
    public void onDown(long peer) {
        connections.recordShutdown(peer);
        var to = actors;
        if (to == null) return;
        to.raftNode()
                .tell(new RaftNode.PeerDown(
                        new Event.PeerDown(peer, member.voters().prefersAnotherLeader())));
    }

    @Override
    public void onUnsent(PeerMessage message) {
        var to = actors;
        if (to != null && message instanceof PeerMessage.Raft(Message.ForwardedProposal proposal)) {
            to.raftNode().tell(new RaftNode.ProposalUnsent(proposal));
        }
    }

    @Override
    public void onReachability(Reachability reachability) {
        var to = actors;
        if (to == null) return;
        member.publish(reachability);
        to.onReachabilityChanged().run();
    }

    @Override
    public boolean wasRemoved(long peer) {
        return member.state().members().wasRemoved(peer);
    }

    @Override
    public void onActorStarted(ActorRef<?> actor) {
        guardian.tell(new Member.Watch(actor));
    }

    @Override
    public void onActorStopping(ActorRef<?> actor) {
        guardian.tell(new Member.Unwatch(actor));
    }
}
