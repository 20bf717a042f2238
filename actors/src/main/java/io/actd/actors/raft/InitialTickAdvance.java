package io.actd.actors.raft;

import com.google.common.collect.Sets;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.raft.Membership;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shortens the first election timeout after startup. Once two voting peers are connected and there is still no leader,
 * waiting longer is pointless. Applies only during the first five seconds (flag
 * {@code --initial-election-tick-advance}).
 */
final class InitialTickAdvance {
    private static final Logger log = LoggerFactory.getLogger(InitialTickAdvance.class);

    /** Ticks left of the election timeout, in which an existing leader can still send heartbeats. */
    private static final int REMAINING_TICKS = 2;

    private static final int MIN_PEERS = 2;
    private static final long WINDOW_NANOS = 5_000_000_000L;

    private final PeerConnections connections;
    private final long self;
    private final int advanceTicks;
    private int ticksLeft;

    /**
     * Creates an instance that advances the election timer at most once.
     *
     * @param advanceTicks ticks to skip, 0 to disable
     * @param windowTicks ticks after startup during which the timeout may be shortened
     */
    InitialTickAdvance(PeerConnections connections, long self, int advanceTicks, int windowTicks) {
        this.connections = connections;
        this.self = self;
        this.advanceTicks = advanceTicks;
        this.ticksLeft = advanceTicks > 0 ? windowTicks : 0;
    }

    static InitialTickAdvance of(RaftNodeDependencies dependencies) {
        var config = dependencies.config();
        int advanceTicks =
                config.initialTickAdvance() ? Math.max(0, dependencies.raft().electionTicks() - REMAINING_TICKS) : 0;
        int windowTicks = Math.toIntExact(WINDOW_NANOS / config.heartbeat().toNanos());
        return new InitialTickAdvance(dependencies.connections(), dependencies.memberId(), advanceTicks, windowTicks);
    }

    /** Returns the number of extra ticks to feed with the current one. Positive at most once. */
    int ticksToSkip(RaftStatus status, Membership membership) {
        if (ticksLeft == 0) return 0;
        ticksLeft = status.hasLeader() ? 0 : ticksLeft - 1;
        var connected = Sets.filter(membership.voters(), connections::isConnected);
        if (status.hasLeader() || connected.size() < MIN_PEERS) return 0;
        ticksLeft = 0;
        log.atInfo()
                .addKeyValue("local-member-id", Long.toHexString(self))
                .addKeyValue("forward-ticks", advanceTicks)
                .log("initialized peer connections; fast-forwarding election ticks");
        return advanceTicks;
    }
}
