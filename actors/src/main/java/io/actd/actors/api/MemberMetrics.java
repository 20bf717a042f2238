package io.actd.actors.api;

/** Receives the measurements of a member while it works; durations in nanoseconds. Thread-safe and cheap. */
public interface MemberMetrics {
    /** Ignores every measurement. */
    MemberMetrics NONE = new MemberMetrics() {};

    default void walFsync(long nanos) {}

    default void walWrite(long nanos) {}

    default void walBytes(long bytes) {}

    default void backendCommit(long nanos) {}

    /** @param op as in spec operations.md §8.1, e.g. {@code Put} */
    default void applied(String op, boolean success, long nanos) {}

    /** This member has begun to install a store sent by the leader, or has ended that. */
    default void installing(boolean inProgress) {}

    /** This command was applied here, as the entry at that index; its client is answered next. */
    default void applied(long requestId, long index) {}

    /** The log here is durable up to that index. */
    default void persisted(long index) {}

    /** Everything up to that index is committed, as far as this member knows. */
    default void committed(long index) {}

    default void proposalFailed() {}

    default void leaderChanged() {}

    default void slowReadIndex() {}

    default void readIndexFailed() {}

    default void leaseGranted(long ttlSeconds) {}

    default void leaseRevoked() {}

    default void leaseRenewed() {}

    default void leaseExpired() {}

    default void watchEventsSent(int events) {}

    default void watchers(int watchers, int slowWatchers, int streams) {}

    default void compactedRecords(long records) {}

    /** A compaction has finished; {@code nanos} since it began. */
    default void compacted(long nanos) {}

    /** Time between a leader's heartbeat and the answer to it. */
    default void roundTrip(long peer, long nanos) {}

    /** A heartbeat was sent later than it was due. */
    default void heartbeatLate() {}

    /** This member promoted a learner, as leader. */
    default void learnerPromoted() {}

    /** @param reason the refusal that the client got */
    default void learnerNotPromoted(String reason) {}

    /** Receives the measurements of store copies on their way between members. */
    default SnapshotMetrics snapshots() {
        return SnapshotMetrics.NONE;
    }
}
