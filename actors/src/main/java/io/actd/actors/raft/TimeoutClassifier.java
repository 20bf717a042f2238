package io.actd.actors.raft;

import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.protocol.EtcdError;
import io.actd.raft.Membership;

/**
 * Chooses the error for a proposal that was not applied within the request timeout, by its likely cause (spec errors.md
 * §6).
 */
final class TimeoutClassifier {
    private final PeerConnections connections;
    private final long self;
    private final long leaderFailureNanos;
    private long leaderKnownNanos;

    /**
     * Creates a classifier that blames a leader failure for proposals received less than two election timeouts before
     * an election.
     */
    TimeoutClassifier(PeerConnections connections, long self, long electionTimeoutNanos) {
        this.connections = connections;
        this.self = self;
        this.leaderFailureNanos = 2 * electionTimeoutNanos;
    }

    /** Records that a new leader has just become known. */
    void onLeaderElected(long nowNanos) {
        leaderKnownNanos = nowNanos;
    }

    EtcdError classify(long receivedNanos, long nowNanos, RaftStatus status, Membership membership) {
        if (!status.hasLeader()) return EtcdError.TIMEOUT;
        long beforeLeader = leaderKnownNanos - receivedNanos;
        if (beforeLeader > 0 && beforeLeader < leaderFailureNanos) return EtcdError.TIMEOUT_LEADER_FAIL;
        long age = nowNanos - receivedNanos;
        boolean connected = status.isLeader()
                ? membership.hasQuorum(voter -> voter == self || connections.connectedNanos(voter) >= age)
                : connections.connectedNanos(status.leader()) >= age;
        return connected ? EtcdError.TIMEOUT : EtcdError.TIMEOUT_CONNECTION_LOST;
    }
}
