package io.actd.persistence.wal;

/** Observes the disk operations of the WAL. Called on the WAL's thread, so it must not block. */
public interface WalMetrics {
    WalMetrics NONE = new WalMetrics() {};

    /** Records the duration of a sync that a batch waited for. */
    default void walFsync(long nanos) {}

    /** Records the duration of writing a batch to the operating system. */
    default void walWrite(long nanos) {}

    /** Records the size of a written batch, including framing. */
    default void walBytes(long bytes) {}

    /** Records that a sync begins. {@link #walFsync} follows when it has returned. */
    default void walFsyncStarted() {}
}
