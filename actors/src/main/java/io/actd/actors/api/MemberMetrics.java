package io.actd.actors.api;

import io.actd.persistence.wal.WalMetrics;

/** Receives a member's measurements; durations are in nanoseconds. Implementations must be thread-safe and cheap. */
public interface MemberMetrics extends WalMetrics, MemberListener {
    MemberMetrics NONE = new MemberMetrics() {};

    /** Counts an event. The methods below exist only for the measurements that are not events. */
    @Override
    default void onEvent(MemberEvent event) {}

    /** Records the duration of one flush of the store. */
    default void backendCommit(long nanos) {}

    /**
     * Records the result and duration of applying one command.
     *
     * @param op the operation's label in spec operations.md §8.1, e.g. {@code Put}
     */
    default void applied(String op, boolean success, long nanos) {}

    /** Records that this member has started or finished installing a snapshot from the leader. */
    default void installing(boolean inProgress) {}

    /**
     * Records that a request was applied locally as entry {@code index}. Called before its client gets the response.
     */
    default void applied(long requestId, long index) {}

    /** Records that the local log is durable up to {@code index}. */
    default void persisted(long index) {}

    /** Records that this member knows the log to be committed up to {@code index}. */
    default void committed(long index) {}

    /** Adds an amount, which must not be negative, to a counter. */
    default void count(MemberCounter counter, long amount) {}

    /** Counts a batch of reads that has waited more than half a second for its read index. */
    default void slowReadIndex() {}

    default void leaseGranted(long ttlSeconds) {}

    /** Records the current numbers of watches, of the unsynced ones among them, and of watch streams. */
    default void watchers(int watchers, int slowWatchers, int streams) {}

    /** Records one batch of a compaction: the records that it deleted, and its duration. */
    default void compactedBatch(long records, long nanos) {}

    /** Records a finished compaction with its total duration, and the part of it spent on the key index. */
    default void compacted(long nanos, long indexNanos) {}

    /** Runs an automatic defragmentation, and records it. */
    default void timeDefragmentation(Runnable defragmentation) {
        defragmentation.run();
    }

    /** Records the time between a heartbeat to a peer and its response. */
    default void roundTrip(long peer, long nanos) {}

    /**
     * Records a failed promotion.
     *
     * @param reason text of the error that the client received
     */
    default void learnerNotPromoted(String reason) {}

    default SnapshotMetrics snapshots() {
        return SnapshotMetrics.NONE;
    }
}
