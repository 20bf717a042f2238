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

/** Counts the connections of each address, and tells the operator whenever a client meets a limit. Thread-safe. */
public final class ClientLimits {
    private static final Logger log = LoggerFactory.getLogger(ClientLimits.class);

    /** The last line in the log about a limit. */
    private record Logged(Object client, long nanos) {}

    private static final long SILENT_NANOS = 1_000_000_000L;

    private final ConcurrentMap<InetAddress, Integer> connections = new ConcurrentHashMap<>();
    private final Map<Limit, Logged> logged = new ConcurrentHashMap<>();
    private final RateLimiter handshakeLines = RateLimiter.create(10);
    private final int mostConnections;
    private final ApiMetrics metrics;

    /** @param mostConnections of one address; 0: any number */
    public ClientLimits(int mostConnections, ApiMetrics metrics) {
        this.mostConnections = mostConnections == 0 ? Integer.MAX_VALUE : mostConnections;
        this.metrics = metrics;
    }

    /** Counts a new connection; false if its address has too many. After true, {@link #left} must follow. */
    public boolean enters(InetSocketAddress client) {
        int now = connections.merge(client.getAddress(), 1, Integer::sum);
        if (now <= mostConnections) return true;
        left(client);
        met(Limit.CONNECTIONS, client);
        return false;
    }

    public void left(InetSocketAddress client) {
        connections.computeIfPresent(client.getAddress(), (address, open) -> open == 1 ? null : open - 1);
    }

    /** Logs a failed TLS handshake, but at most ten in a second. */
    public void handshakeFailed(SocketAddress client, Throwable cause) {
        // Netty's message for plaintext has all bytes received, which may include a password.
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
     * Counts each case. A client that meets the same limit again within a second gets no further line in the log, which it could
     * fill otherwise.
     *
     * @param client its address, as the log shows it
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
