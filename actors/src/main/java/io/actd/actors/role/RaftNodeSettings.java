package io.actd.actors.role;

import io.actd.protocol.ServerVersion;
import io.actd.raft.RaftConfig;
import java.time.Duration;

/**
 * The settings of a {@link RaftNode}.
 *
 * @param version this server's version, which is announced to peers
 * @param tick the duration of one tick of the Raft core
 * @param initialTickAdvance whether to shorten the first election timeout if there is no leader to wait for
 * @param requestTimeout time after which a pending request fails (spec OP-61)
 */
public record RaftNodeSettings(
        RaftConfig raft,
        ServerVersion version,
        Duration tick,
        boolean initialTickAdvance,
        Duration requestTimeout,
        LogRetention retention) {
    /**
     * How much of the applied log is retained.
     *
     * @param snapshotCount applied entries between two snapshot records in the WAL
     * @param catchupEntries entries retained before a snapshot, for slow followers
     */
    public record LogRetention(long snapshotCount, long catchupEntries) {}

    Duration heartbeatInterval() {
        return tick.multipliedBy(raft.heartbeatTicks());
    }

    Duration electionTimeout() {
        return tick.multipliedBy(raft.electionTicks());
    }
}
