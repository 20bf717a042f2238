package io.actd.junit5;

import java.time.Duration;
import java.util.Optional;

/**
 * A running member: {@code io.actd.junit5.server.EmbeddedServer} in the other class loader, or a {@link ServerProcess}.
 * The default methods are for the former, which can only imitate signals.
 */
interface Server {
    String url();

    boolean isLeader();

    long appliedIndex();

    /** The membership, the alarms and whether authentication is enabled, as a text to compare. */
    String administrativeState();

    /** Imitates a partition, for a member whose links to its peers pass no proxies. */
    void setPartitioned(boolean partitioned);

    default void setPaused(boolean paused) {
        setPartitioned(paused);
    }

    /** Silences the member at once. {@link #close} must follow, and may take longer. */
    default void kill() {
        setPartitioned(true);
    }

    /** Shuts the member down gracefully, instead of {@link #kill} and {@link #close}. */
    default void stop() {
        close();
    }

    /** Empty if the member runs in this JVM. */
    default Optional<ProcessHandle> process() {
        return Optional.empty();
    }

    void advanceClock(Duration time);

    void close();
}
