package io.actd.actors.role;

import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.raft.Membership;
import java.util.SortedSet;
import org.slf4j.Logger;

/**
 * Shortens the first election timeout of a member that starts among others. Once two of them are connected and there is
 * still no leader, waiting longer is useless. Applies only during the first five seconds (flag
 * {@code --initial-election-tick-advance}).
 */
final class InitialTickAdvance {
    /** Ticks that remain of the election timeout: a leader that exists has time for that many heartbeats. */
    private static final int LEFT_TICKS = 2;

    private static final int NEEDED_PEERS = 2;
    private static final long LOOKING_NANOS = 5_000_000_000L;

    private final PeerConnections connections;
    private final Logger log;
    private final long self;
    private final int advance;
    private int ticksLeft;

    /**
     * @param advance ticks to skip, 0 for none
     * @param lookingTicks ticks after the start during which the timeout may be shortened
     */
    InitialTickAdvance(PeerConnections connections, Logger log, long self, int advance, int lookingTicks) {
        this.connections = connections;
        this.log = log;
        this.self = self;
        this.advance = advance;
        this.ticksLeft = advance > 0 ? lookingTicks : 0;
    }

    static InitialTickAdvance of(RaftNodeDependencies parts, Logger log) {
        int advance = parts.headStart() ? Math.max(0, parts.raft().electionTicks() - LEFT_TICKS) : 0;
        int looking = Math.toIntExact(LOOKING_NANOS / parts.tick().toNanos());
        return new InitialTickAdvance(parts.connections(), log, parts.raft().self(), advance, looking);
    }

    /** How many ticks to skip now, besides the one that has just passed. More than 0 at most once. */
    int ticks(RaftStatus status, Membership membership) {
        if (ticksLeft == 0) return 0;
        ticksLeft = status.hasLeader() ? 0 : ticksLeft - 1;
        if (status.hasLeader() || connected(membership.voters()) < NEEDED_PEERS) return 0;
        ticksLeft = 0;
        log.atInfo()
                .addKeyValue("local-member-id", Long.toHexString(self))
                .addKeyValue("forward-ticks", advance)
                .log("initialized peer connections; fast-forwarding election ticks");
        return advance;
    }

    private int connected(SortedSet<Long> voters) {
        int connected = 0;
        for (long voter : voters) {
            if (voter != self && connections.isConnected(voter)) connected++;
        }
        return connected;
    }
}
