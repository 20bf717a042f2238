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
    private record Logged(Object client, long nanos) {}

    private static final long SILENT_NANOS = 1_000_000_000L;

    private final ConcurrentMap<InetAddress, Integer> connections = new ConcurrentHashMap<>();
    private final Map<Limit, Logged> logged = new ConcurrentHashMap<>();
    private final RateLimiter handshakeLines = RateLimiter.create(10);
    private final int mostConnections;
    private final ApiMetrics metrics;

    /**
     * @param mostConnections per address; 0 for no limit
     */
    public ClientLimits(int mostConnections, ApiMetrics metrics) {
        this.mostConnections = mostConnections == 0 ? Integer.MAX_VALUE : mostConnections;
        this.metrics = metrics;
    }

    /** Registers a new connection. Returns false if its address has too many; after true, {@link #left} must follow. */
    public boolean enters(InetSocketAddress client) {
        int now = connections.merge(client.getAddress(), 1, Integer::sum);
        if (now <= mostConnections) return true;
        left(client);
        met(Limit.CONNECTIONS, client);
        return false;
    }

    /** Unregisters a connection that {@link #enters} has accepted. */
    public void left(InetSocketAddress client) {
        connections.computeIfPresent(client.getAddress(), (address, open) -> open == 1 ? null : open - 1);
    }

    /** Logs a failed TLS handshake, at most ten per second. */
    public void handshakeFailed(SocketAddress client, Throwable cause) {
        // Netty's message for plaintext contains all received bytes, which may include a password.
        var reason = cause instanceof NotSslRecordException
                ? "first record does not look like a TLS handshake"
                : Objects.toString(cause.getMessage(), "EOF");
        if (!handshakeLines.tryAcquire()) return;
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
    public void met(Limit limit, Object client) {
        metrics.limited(limit);
        long now = System.nanoTime();
        var before = logged.get(limit);
        if (before != null && before.client.equals(client) && now - before.nanos < SILENT_NANOS) return;
        logged.put(limit, new Logged(client, now));
        log.atWarn().addKeyValue("remote-addr", client).log(limit.message());
    }
}
