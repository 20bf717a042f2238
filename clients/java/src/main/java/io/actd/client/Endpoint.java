package io.actd.client;

import io.actd.protocol.TlsErrors;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.protocol.health.HealthGrpc;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.channel.ChannelOption;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** The client URL of one member and the gRPC channel to it. */
final class Endpoint {
    /** gRPC allows no shorter interval; etcd's servers close connections that ping more often than every 5 s. */
    private static final Duration KEEP_ALIVE_TIME = Duration.ofSeconds(10);

    private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
    private static final long RECONNECT_NANOS = Duration.ofMillis(100).toNanos();

    /** gRPC logs every failed DNS lookup with a stack trace. Calls and watches report the failure themselves. */
    private static final Logger CHANNEL_LOGGER = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    private static final TlsErrors TLS_ERRORS = new TlsErrors("Tls.trusting", "Tls.withIdentity");

    /** The server's alert, which would name the reason, can be lost when it closes the connection. */
    private static final String CLOSED_IN_HANDSHAKE = "the server closed the connection during the TLS handshake: "
            + "if it requires a client certificate, use Tls.withIdentity; if it does not use TLS, use http://";

    static {
        CHANNEL_LOGGER.setLevel(Level.SEVERE);
        NameResolverRegistry.getDefaultRegistry().register(new UnderscoreNameResolverProvider());
    }

    final String url;
    final ManagedChannel channel;
    private final boolean secure;
    private final AtomicLong lastReconnectNanos = new AtomicLong(System.nanoTime());

    /** The monitor of the latest watch stream to this member. */
    private volatile @Nullable StreamMonitor monitor;

    Endpoint(URI url, Settings settings) {
        this.secure = url.getScheme() == null
                ? settings.tls() != null
                : url.getScheme().equalsIgnoreCase("https");
        this.url = url.getScheme() == null ? (secure ? "https:" : "http:") + url : url.toString();
        var builder = (url.getHost() == null
                        ? NettyChannelBuilder.forTarget(UnderscoreNameResolverProvider.target(url.getAuthority()))
                        : NettyChannelBuilder.forAddress(url.getHost(), url.getPort()))
                .directExecutor()
                .disableRetry()
                .userAgent("actd-client")
                .intercept(new KeepAliveMultiplexer())
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .keepAliveTime(KEEP_ALIVE_TIME.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) CONNECT_TIMEOUT.toMillis());
        if (secure) builder.sslContext(ReloadingSslContext.context(settings.tls()));
        else builder.usePlaintext();
        if (settings.namespace().length() > 0) builder.intercept(new NamespaceInterceptor(settings.namespace()));
        this.channel = builder.build();
    }

    /** Says why a call failed before it was sent, that is, why there is no connection. */
    String connectionFailure(Status status) {
        var cause = status.getCause();
        boolean unresolved = String.valueOf(status.getDescription()).startsWith("Unable to resolve host");
        if (unresolved || (cause == null && status.getCode() != Status.Code.UNAVAILABLE)) {
            return ErrorClassifier.text(status);
        }
        if (cause == null || TlsErrors.isClosedByPeer(cause)) {
            return secure ? CLOSED_IN_HANDSHAKE : TLS_ERRORS.closedImmediately();
        }
        return TLS_ERRORS
                .explain(cause)
                .orElseGet(() -> Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    }

    /** Reconnects at once. After failures gRPC backs off for up to two minutes, which is too long for a new call. */
    void reconnectIfFailed() {
        if (channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) return;
        long now = System.nanoTime();
        long last = lastReconnectNanos.get();
        if (now - last > RECONNECT_NANOS && lastReconnectNanos.compareAndSet(last, now)) channel.resetConnectBackoff();
    }

    /** Asks the member for its gRPC health status. The future completes on a network thread. */
    CompletableFuture<ServingStatus> checkHealth(Duration timeout) {
        var status = new CompletableFuture<ServingStatus>();
        HealthGrpc.newStub(channel)
                .withDeadlineAfter(timeout)
                .check(HealthCheckRequest.getDefaultInstance(), new StreamObserver<>() {
                    @Override
                    public void onNext(HealthCheckResponse response) {
                        status.complete(response.getStatus());
                    }

                    @Override
                    public void onError(Throwable failure) {
                        status.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        return status;
    }

    void setMonitor(StreamMonitor monitor) {
        this.monitor = monitor;
    }

    /** See {@link StreamMonitor#onCallOverdue}. Takes no lock of the client. */
    void onCallOverdue() {
        var current = monitor;
        if (current != null) current.onCallOverdue();
    }

    /** See {@link StreamMonitor#onCallOvertaken}. Takes no lock of the client. */
    void onCallOvertaken() {
        var current = monitor;
        if (current != null) current.onCallOvertaken();
    }

    void close() {
        channel.shutdownNow();
    }
}
