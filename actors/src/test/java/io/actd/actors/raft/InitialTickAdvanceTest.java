package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.persistence.environment.Clock;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Membership;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * An election timeout has ten ticks, of which eight are skipped (spec operations.md §2.1,
 * initial-election-tick-advance).
 */
class InitialTickAdvanceTest {
    private static final Membership THREE = Membership.of(Set.of(1L, 2L, 3L), Set.of());
    private static final RaftStatus NO_LEADER = new RaftStatus(RoleName.FOLLOWER, 0, 5, 0, 0, 0);
    private static final RaftStatus FOLLOWING_2 = new RaftStatus(RoleName.FOLLOWER, 2, 5, 0, 0, 0);

    private final PeerConnections connections = new PeerConnections(Clock.system(), Duration.ofHours(1));
    private final InitialTickAdvance tickAdvance = tickAdvance(8);

    private InitialTickAdvance tickAdvance(int advance) {
        return new InitialTickAdvance(connections, 1, advance, 50);
    }

    private void connect(long... peers) {
        for (long peer : peers) connections.recordMessage(peer);
    }

    @Test
    void twoPeersAndNoLeader_skipsTicksOnce() {
        assertEquals(0, tickAdvance.ticksToSkip(NO_LEADER, THREE));
        connect(2);
        assertEquals(0, tickAdvance.ticksToSkip(NO_LEADER, THREE));
        connect(3);
        assertEquals(8, tickAdvance.ticksToSkip(NO_LEADER, THREE));
        assertEquals(0, tickAdvance.ticksToSkip(NO_LEADER, THREE));
    }

    @Test
    void leaderKnown_neverSkipsTicks() {
        connect(2, 3);
        assertEquals(0, tickAdvance.ticksToSkip(FOLLOWING_2, THREE));
        assertEquals(0, tickAdvance.ticksToSkip(NO_LEADER, THREE));
    }

    @Test
    void peersConnectAfterWindow_skipsNoTicks() {
        for (int i = 0; i < 50; i++) assertEquals(0, tickAdvance.ticksToSkip(NO_LEADER, THREE));
        connect(2, 3);
        assertEquals(0, tickAdvance.ticksToSkip(NO_LEADER, THREE));
    }

    @Test
    void connectedLearner_doesNotCount() {
        connect(2, 9);
        assertEquals(0, tickAdvance.ticksToSkip(NO_LEADER, Membership.of(Set.of(1L, 2L, 3L), Set.of(9L))));
    }

    @Test
    void disabled_skipsNoTicks() {
        var off = tickAdvance(0);
        connect(2, 3);
        assertEquals(0, off.ticksToSkip(NO_LEADER, THREE));
    }
}
