package io.actd.grpc.limit;

import com.google.common.util.concurrent.RateLimiter;
import io.actd.requests.Limit;
import io.actd.requests.LimitReporter;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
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

    private final ConcurrentMap<InetAddress, Integer> connections = new ConcurrentHashMap<>();

    private final RateLimiter handshakeLogLimiter = RateLimiter.create(10);
    private final int maxConnections;
    private final LimitReporter reporter;

    /**
     * @param maxConnections per address; 0 for no limit
     */
    public ClientLimits(int maxConnections, LimitReporter reporter) {
        this.maxConnections = maxConnections == 0 ? Integer.MAX_VALUE : maxConnections;
        this.reporter = reporter;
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

    /** See {@link LimitReporter#onExceeded}. */
    public void onExceeded(Limit limit, Object client) {
        reporter.onExceeded(limit, client);
    }
}
