package io.actd.grpc.limit;

import com.google.common.util.concurrent.RateLimiter;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.metrics.Limit;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections of each address, and counts and logs every case in which a client exceeds a limit.
 * Thread-safe.
 */
public final class ClientLimits {
    private static final Logger log = LoggerFactory.getLogger(ClientLimits.class);

    /** The most recent log message about a limit. */
    private record LastWarning(Object client, long nanos) {}

    private static final long LOG_INTERVAL_NANOS = 1_000_000_000L;

    private final ConcurrentMap<InetAddress, Integer> connections = new ConcurrentHashMap<>();
    private final Map<Limit, LastWarning> lastWarnings = new ConcurrentHashMap<>();
    private final RateLimiter handshakeLogLimiter = RateLimiter.create(10);
    private final int maxConnections;
    private final ApiMetrics metrics;

    /**
     * @param maxConnections per address; 0 for no limit
     */
    public ClientLimits(int maxConnections, ApiMetrics metrics) {
        this.maxConnections = maxConnections == 0 ? Integer.MAX_VALUE : maxConnections;
        this.metrics = metrics;
    }

    /** Registers a new connection. Returns false if its address has too many; after true, {@link #removeConnection} must follow. */
    public boolean tryAddConnection(InetSocketAddress client) {
        int now = connections.merge(client.getAddress(), 1, Integer::sum);
        if (now <= maxConnections) return true;
        removeConnection(client);
        onExceeded(Limit.CONNECTIONS, client);
        return false;
    }

    /** Unregisters a connection that {@link #tryAddConnection} has accepted. */
    public void removeConnection(InetSocketAddress client) {
        connections.computeIfPresent(client.getAddress(), (address, open) -> open == 1 ? null : open - 1);
    }

    /** Logs a failed TLS handshake, at most ten per second. */
    public void onHandshakeFailure(SocketAddress client, Throwable cause) {
        // Netty's message for plaintext contains all received bytes, which may include a password.
        var reason = cause instanceof NotSslRecordException
                ? "first record does not look like a TLS handshake"
                : Objects.toString(cause.getMessage(), "EOF");
        if (!handshakeLogLimiter.tryAcquire()) return;
        log.atWarn()
                .addKeyValue("remote-addr", client)
                .addKeyValue("error", reason)
                .log("rejected connection on client endpoint");
    }

    /**
     * Counts and logs an exceeded limit. Repeats by the same client within a second are not logged, so that it cannot
     * flood the log.
     *
     * @param client its address, as shown in the log
     */
    public void onExceeded(Limit limit, Object client) {
        metrics.recordLimitExceeded(limit);
        long now = System.nanoTime();
        var before = lastWarnings.get(limit);
        if (before != null && before.client.equals(client) && now - before.nanos < LOG_INTERVAL_NANOS) return;
        lastWarnings.put(limit, new LastWarning(client, now));
        log.atWarn().addKeyValue("remote-addr", client).log(limit.message());
    }
}
