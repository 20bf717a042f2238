package io.actd.grpc.transport;

import com.sun.management.UnixOperatingSystemMXBean;
import com.typesafe.config.Config;
import io.actd.grpc.config.ApiConfig;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/** The effective limits of a client port. {@code reference.conf} and {@link ApiConfig} describe them. */
final class PortSettings {
    /** For a large heap, the connection limit is raised to one connection per this many bytes. */
    private static final long MAX_HEAP_BYTES_PER_CONNECTION = 512 << 10;

    /**
     * For a small heap, the connection limit is lowered, because the buffers of an ordinary connection are not counted.
     */
    private static final long MIN_HEAP_BYTES_PER_CONNECTION = 40 << 10;

    /**
     * The memory for connections holds the initial windows of this many streams, if they are not smaller than a frame.
     */
    private static final int WINDOWS_PER_BUDGET = 768;

    /**
     * Flow control does not cover headers, so a client may open only as many streams as the memory for connections can
     * queue.
     */
    private static final int BYTES_PER_STREAM = 2 << 10;

    private static final int MIN_STREAMS = 1024;

    final int initialWindowBytes; // what a client may send on a new stream before memory is reserved for it
    final int connectionWindowBytes; // what it may send on all streams before it learns of a smaller initial window
    final int maxConnections;
    final int backlog;
    final int maxStreams;
    final int idleFramesPerSecond;
    final Duration idleTimeout; // zero for none
    final Duration tlsFirstByteTimeout;
    final Duration requestTimeout;
    final Duration pingInterval; // zero for no pings
    final Duration pingTimeout;

    PortSettings(Config root, ApiConfig.ConnectionLimits limits, long memoryBytes) {
        initialWindowBytes = Math.clamp(memoryBytes / WINDOWS_PER_BUDGET, 16 << 10, 256 << 10);
        connectionWindowBytes = Math.clamp(memoryBytes / 4, 1 << 20, 16 << 20);
        var config = root.getConfig("actd.api");
        long heapBytes = Runtime.getRuntime().maxMemory();
        long forHeap = Math.clamp(
                config.getLong("server.max-connections"),
                heapBytes / MAX_HEAP_BYTES_PER_CONNECTION,
                heapBytes / MIN_HEAP_BYTES_PER_CONNECTION);
        // The WAL, the store and the peers need file descriptors too.
        maxConnections = (int)
                (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os
                                && os.getMaxFileDescriptorCount() > 0
                        ? Math.min(forHeap, os.getMaxFileDescriptorCount() / 4 * 3)
                        : forHeap);
        backlog = config.getInt("server.backlog");
        maxStreams =
                (int) Math.min(limits.maxConcurrentStreams(), Math.max(MIN_STREAMS, memoryBytes / BYTES_PER_STREAM));
        idleFramesPerSecond = config.getInt("idle-frames-per-second");
        tlsFirstByteTimeout = config.getDuration("tls-first-byte-timeout");
        requestTimeout = config.getDuration("request-receive-timeout");
        var keepAlive = limits.keepAlive();
        pingInterval = keepAlive.interval();
        pingTimeout = keepAlive.timeout().isZero() ? pingInterval : keepAlive.timeout();
        // Pings are the only traffic of a quiet watch, so the idle timeout must be longer than their interval.
        var idle = config.getDuration("server.idle-timeout");
        var twoPings = pingInterval.multipliedBy(2);
        idleTimeout = twoPings.isZero() || twoPings.compareTo(idle) > 0 ? twoPings : idle;
    }
}
