package io.actd.junit5;

import java.time.Duration;

/**
 * A running member: {@code io.actd.junit5.server.EmbeddedServer} in the other class loader, or an {@link EtcdProcess}.
 */
interface Server {
    String url();

    boolean isLeader();

    long appliedIndex();

    /** The membership, the alarms and whether authentication is enabled, as a text to compare. */
    String administrativeState();

    void setPartitioned(boolean partitioned);

    void advanceClock(Duration time);

    void close();
}
