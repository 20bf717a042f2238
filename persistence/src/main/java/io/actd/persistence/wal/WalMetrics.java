package io.actd.persistence.wal;

/** Receives the disk operations of the log, on the thread that makes them; must return at once. */
public interface WalMetrics {
    WalMetrics NONE = new WalMetrics() {};

    /** One sync of the tail segment that a batch waited for. */
    default void recordFsync(long nanos) {}

    /** One hand-over of a batch to the operating system. */
    default void recordWrite(long nanos) {}

    /** Bytes of that hand-over, frames included. */
    default void recordBytesWritten(long bytes) {}
}
