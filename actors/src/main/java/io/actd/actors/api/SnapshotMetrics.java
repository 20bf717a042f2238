package io.actd.actors.api;

/**
 * Receives the measurements of store copies that travel between members; durations in nanoseconds, peers are member
 * ids. Thread-safe and cheap.
 */
public interface SnapshotMetrics {
    /** Ignores every measurement. */
    SnapshotMetrics NONE = new SnapshotMetrics() {};

    /** A copy to that peer began; {@link #sent} or {@link #notSent} follows. */
    default void sending(long peer) {}

    default void sent(long peer, long nanos) {}

    default void notSent(long peer) {}

    /** A copy from that peer began to arrive; {@link #received} or {@link #notReceived} follows. */
    default void receiving(long peer) {}

    /** @param durableNanos the part of {@code nanos} that it took to make the copy durable, the last step */
    default void received(long peer, long nanos, long durableNanos) {}

    default void notReceived(long peer) {}
}
