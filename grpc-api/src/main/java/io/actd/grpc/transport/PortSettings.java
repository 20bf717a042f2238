package io.actd.grpc.transport;

import com.typesafe.config.Config;
import io.actd.grpc.config.ApiConfig;
import java.time.Duration;

/**
 * The limits of a client port. {@code reference.conf} and {@link ApiConfig} describe them.
 *
 * @param idleTimeout zero for none
 * @param pingInterval zero for no pings
 */
record PortSettings(
        int maxConnections,
        int backlog,
        int maxStreams,
        int idleFramesPerSecond,
        Duration idleTimeout,
        Duration requestTimeout,
        Duration pingInterval,
        Duration pingTimeout) {
    /** The setting is raised for a large heap, to one connection for each so many bytes. */
    private static final long MAX_HEAP_BYTES_PER_CONNECTION = 512 << 10;

    /** The setting is lowered for a small heap, because the buffers of an ordinary connection are not counted. */
    private static final long MIN_HEAP_BYTES_PER_CONNECTION = 40 << 10;

    static PortSettings of(Config root, ApiConfig api) {
        var config = root.getConfig("actd.api");
        // Pings are the only traffic of a quiet watch, so the idle timeout must leave room for them.
        var idle = config.getDuration("server.idle-timeout");
        var twoPings = api.pingInterval().multipliedBy(2);
        long heapBytes = Runtime.getRuntime().maxMemory();
        return new PortSettings(
                (int) Math.clamp(
                        config.getLong("server.max-connections"),
                        heapBytes / MAX_HEAP_BYTES_PER_CONNECTION,
                        heapBytes / MIN_HEAP_BYTES_PER_CONNECTION),
                config.getInt("server.backlog"),
                api.maxConcurrentStreams(),
                config.getInt("idle-frames-per-second"),
                twoPings.isZero() || twoPings.compareTo(idle) > 0 ? twoPings : idle,
                config.getDuration("request-patience"),
                api.pingInterval(),
                api.pingTimeout().isZero() ? api.pingInterval() : api.pingTimeout());
    }
}
