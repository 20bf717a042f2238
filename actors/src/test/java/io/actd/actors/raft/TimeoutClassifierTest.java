package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.member.ManualClock;
import io.actd.protocol.EtcdError;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Membership;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Spec errors.md §6: the error text for a proposal that was not applied in time. Times are in seconds. */
class TimeoutClassifierTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Membership THREE = Membership.of(Set.of(1L, 2L, 3L), Set.of());
    private static final RaftStatus FOLLOWING_2 = new RaftStatus(RoleName.FOLLOWER, 2, 5, 0, 0, 0);
    private static final RaftStatus LEADING = new RaftStatus(RoleName.LEADER, 1, 5, 0, 0, 0);
    private static final RaftStatus LOST = new RaftStatus(RoleName.FOLLOWER, 0, 5, 0, 0, 0);

    private final ManualClock clock = new ManualClock();
    private final PeerConnections connections = new PeerConnections(clock, Duration.ofSeconds(2));
    private final TimeoutClassifier timeouts = new TimeoutClassifier(connections, 1, SECOND);

    private void receiveBetween(long peer, int from, int to) {
        for (int second = from; second <= to; second++) {
            clock.set(Duration.ofSeconds(second));
            connections.recordMessage(peer);
        }
    }

    private EtcdError errorForRequestAt(long asked, RaftStatus status) {
        return timeouts.classify(asked * SECOND, clock.nanoTime(), status, THREE);
    }

    @Test
    void noLeaderKnown_isPlainTimeout() {
        clock.set(Duration.ofSeconds(20));
        assertEquals(EtcdError.TIMEOUT, errorForRequestAt(10, LOST));
    }

    @Test
    void requestShortlyBeforeElection_isLeaderFailure() {
        timeouts.onLeaderElected(11 * SECOND);
        receiveBetween(2, 0, 20);
        assertEquals(EtcdError.TIMEOUT_LEADER_FAIL, errorForRequestAt(10, FOLLOWING_2));
        assertEquals(EtcdError.TIMEOUT, errorForRequestAt(9, FOLLOWING_2));
        assertEquals(EtcdError.TIMEOUT, errorForRequestAt(12, FOLLOWING_2));
    }

    @Test
    void leaderDisconnectedSinceRequest_isConnectionLost() {
        timeouts.onLeaderElected(0);
        receiveBetween(2, 11, 20);
        assertEquals(EtcdError.TIMEOUT_CONNECTION_LOST, errorForRequestAt(10, FOLLOWING_2));
        assertEquals(EtcdError.TIMEOUT, errorForRequestAt(12, FOLLOWING_2));
    }

    @Test
    void leaderWithoutConnectedQuorum_isConnectionLost() {
        timeouts.onLeaderElected(0);
        receiveBetween(2, 11, 20);
        assertEquals(EtcdError.TIMEOUT_CONNECTION_LOST, errorForRequestAt(10, LEADING));
        assertEquals(EtcdError.TIMEOUT, errorForRequestAt(12, LEADING)); // two of three are enough
    }
}
