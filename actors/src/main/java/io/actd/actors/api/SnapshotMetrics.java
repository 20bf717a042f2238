package io.actd.actors.api;

/**
 * Receives measurements of snapshot transfers; durations are in nanoseconds and peers are member ids. Implementations
 * must be thread-safe and cheap.
 */
public interface SnapshotMetrics {
    SnapshotMetrics NONE = new SnapshotMetrics() {};

    /**
     * Records that a transfer to a peer has begun. Followed by either {@link #onSendSucceeded} or
     * {@link #onSendFailed}.
     */
    default void onSendStarted(long peer) {}

    default void onSendSucceeded(long peer, long nanos) {}

    default void onSendFailed(long peer) {}

    /**
     * Records that a transfer from a peer has begun. Followed by either {@link #onReceiveSucceeded} or
     * {@link #onReceiveFailed}.
     */
    default void onReceiveStarted(long peer) {}

    /**
     * Records a completely received snapshot.
     *
     * @param durableNanos the part of {@code nanos} spent on the last step, which makes the snapshot durable
     */
    default void onReceiveSucceeded(long peer, long nanos, long durableNanos) {}

    default void onReceiveFailed(long peer) {}
}
