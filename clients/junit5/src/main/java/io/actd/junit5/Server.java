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

    void setPartitioned(boolean partitioned);

    default void setPaused(boolean paused) {
        setPartitioned(paused);
    }

    /** Silences the member at once. {@link #close} must follow, and may take longer. */
    default void kill() {
        setPartitioned(true);
    }

    /** Empty if the member runs in this JVM. */
    default Optional<ProcessHandle> process() {
        return Optional.empty();
    }

    void advanceClock(Duration time);

    void close();
}
