package io.actd.actors.api;

/**
 * Receives the measurements of store copies that travel between members; durations in nanoseconds, peers are member
 * ids. Thread-safe and cheap.
 */
public interface SnapshotMetrics {
    /** Ignores every measurement. */
    SnapshotMetrics NONE = new SnapshotMetrics() {};

    /** A copy to that peer began; {@link #onSendSucceeded} or {@link #onSendFailed} follows. */
    default void onSendStarted(long peer) {}

    default void onSendSucceeded(long peer, long nanos) {}

    default void onSendFailed(long peer) {}

    /** A copy from that peer began to arrive; {@link #onReceiveSucceeded} or {@link #onReceiveFailed} follows. */
    default void onReceiveStarted(long peer) {}

    /** @param durableNanos the part of {@code nanos} that it took to make the copy durable, the last step */
    default void onReceiveSucceeded(long peer, long nanos, long durableNanos) {}

    default void onReceiveFailed(long peer) {}
}
