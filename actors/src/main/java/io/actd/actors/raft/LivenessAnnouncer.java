package io.actd.actors.raft;

import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.protocol.ServerVersion;
import io.actd.raft.Membership;
import io.actd.statemachine.StateMachine;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;

/**
 * Announces this member's liveness, version (spec OP-53) and peer URLs to its peers twice per election timeout.
 * Followers would otherwise never hear from each other and could not tell which members are healthy (spec OP-55).
 *
 * <p>A leader announces only to disconnected peers, since the rest receive its heartbeats. A member that was down while
 * the leader joined has no other way to learn the leader's address.
 */
final class LivenessAnnouncer {
    private final PeerTransport peers;
    private final PeerConnections connections;
    private final StateMachine state;
    private final long self;
    private final ServerVersion version;
    private final int periodTicks;
    private int ticks;

    LivenessAnnouncer(RaftNodeDependencies dependencies) {
        var config = dependencies.raft();
        this.peers = dependencies.peers();
        this.connections = dependencies.connections();
        this.state = dependencies.state();
        this.self = config.self();
        this.version = ServerVersion.parse(dependencies.config().serverVersion());
        this.periodTicks = Math.max(1, config.electionTicks() / 2);
        // Announce on the first tick, because peers may be waiting for it.
        this.ticks = periodTicks - 1;
    }

    void tick(RaftStatus status, Membership membership) {
        if (++ticks < periodTicks) return;
        ticks = 0;
        var localMember = state.members().find(self);
        List<String> urls = localMember == null ? List.of() : localMember.getPeerURLsList();
        announce(membership.voters(), status, urls);
        announce(membership.learners(), status, urls);
    }

    private void announce(SortedSet<Long> recipients, RaftStatus status, List<String> urls) {
        for (long peer : recipients) {
            if (peer == self || (status.isLeader() && connections.isConnected(peer))) continue;
            Map<Long, Long> revisions =
                    peer == status.leader() && !state.isCorrupt() ? state.revisionSamples() : Map.of();
            peers.send(new PeerMessage.Alive(self, peer, version, urls, revisions));
        }
    }
}
