package io.actd.extensions.standby.source;

import com.google.common.io.ByteStreams;
import com.google.protobuf.Message;
import io.actd.grpc.client.Channels;
import io.actd.grpc.client.RpcException;
import io.actd.grpc.client.TlsOptions;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/** Reaches the source over the network. The calls to one of its members share a connection. */
public final class GrpcTransport implements SourceTransport {
    static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /** Runs what may block: looking up a host, reading certificates, and connecting. */
    static final Executor BLOCKING = Thread.ofVirtual().name("standby-source")::start;

    private static final long MAX_METRICS_BYTES = 8 << 20;
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final TlsOptions tls;

    // Guarded by this.
    private final Map<URI, CompletableFuture<ManagedChannel>> channels = new HashMap<>();
    private boolean isClosed;

    /** Creates a source that connects at its first call. Each connection reads the certificates again. */
    public GrpcTransport(TlsOptions tls) {
        this.tls = tls;
    }

    @Override
    public <Q extends Message, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request, Options options) {
        var deadline = Deadline.after(options.timeout().toNanos(), TimeUnit.NANOSECONDS);
        var connected = channel(options.member());
        if (!connected.isDone()) {
            connected =
                    connected.copy().completeOnTimeout(null, options.timeout().toNanos(), TimeUnit.NANOSECONDS);
        }
        return connected.thenCompose(channel -> {
            if (channel == null) throw unreachable(options.member(), new IOException("context deadline exceeded"));
            return new PendingCall<>(channel, method, options, deadline).send(request);
        });
    }

    /** Replaces a channel that has lost its connection, because gRPC would wait for up to two minutes to reconnect. */
    private synchronized CompletableFuture<ManagedChannel> channel(URI member) {
        if (isClosed) return CompletableFuture.failedFuture(SourceException.notSent("the member has stopped", null));
        var channel = channels.get(member);
        if (channel != null && channel.state() == Future.State.RUNNING) return channel;
        if (channel != null && channel.state() == Future.State.SUCCESS) {
            if (channel.resultNow().getState(false) == ConnectivityState.READY) return channel;
            channel.resultNow().shutdown();
        }
        channel = CompletableFuture.supplyAsync(() -> connectChannel(member), BLOCKING);
        channels.put(member, channel);
        return channel;
    }

    private ManagedChannel connectChannel(URI member) {
        try {
            return Channels.connect(member, tls, CONNECT_TIMEOUT.toNanos());
        } catch (IOException | InterruptedException | IllegalArgumentException e) {
            throw unreachable(member, e);
        }
    }

    static SourceException unreachable(URI member, Throwable cause) {
        return SourceException.notSent("cannot reach " + member + ": " + cause.getMessage(), cause);
    }

    /** One call, with what its transport has seen of it. */
    private static final class PendingCall<Q, R> extends ClientCall.Listener<R> {
        private final ManagedChannel channel;
        private final Options options;
        private final ClientCall<Q, R> call;
        private final CompletableFuture<R> result = new CompletableFuture<>();
        private volatile boolean isSent;
        private volatile boolean isAnswered;
        private @Nullable R response;

        PendingCall(ManagedChannel channel, MethodDescriptor<Q, R> method, Options options, Deadline deadline) {
            this.channel = channel;
            this.options = options;
            var tracers = new ClientStreamTracer.Factory() {
                @Override
                public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                    return new Tracer();
                }
            };
            this.call = channel.newCall(
                    method, CallOptions.DEFAULT.withDeadline(deadline).withStreamTracerFactory(tracers));
        }

        CompletableFuture<R> send(Q request) {
            var headers = new Metadata();
            headers.put(HAS_LEADER, "true");
            if (!options.token().isEmpty()) headers.put(TOKEN, options.token());
            call.start(this, headers);
            // The response may make the tracer cancel the call, which is not thread-safe.
            synchronized (call) {
                call.request(2);
                call.sendMessage(request);
                call.halfClose();
            }
            return result;
        }

        @Override
        public void onMessage(R message) {
            response = message;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.isOk() && response != null) {
                result.complete(response);
                return;
            }
            var text = RpcException.of(status).text();
            if (isAnswered && !status.isOk()) {
                result.completeExceptionally(SourceException.of(status.getCode(), text));
                return;
            }
            boolean timedOut = status.getCode() == Status.Code.DEADLINE_EXCEEDED;
            // The connection may be dead without a reset. Its other calls go on.
            if (timedOut && options.timeout().compareTo(CONNECT_TIMEOUT) >= 0) channel.shutdown();
            var reason = "cannot reach " + options.member() + ": " + (timedOut ? "context deadline exceeded" : text);
            result.completeExceptionally(
                    isSent
                            ? SourceException.noResponse(reason, status.getCause())
                            : SourceException.notSent(reason, status.getCause()));
        }

        private final class Tracer extends ClientStreamTracer {
            private long receivedBytes;

            @Override
            public void streamCreated(Attributes transport, Metadata headers) {
                isSent = true;
            }

            @Override
            public void inboundWireSize(long bytes) {
                receivedBytes += bytes;
                if (options.mayReceive().test(receivedBytes)) return;
                synchronized (call) {
                    call.cancel("the response is too large", null);
                }
            }

            @Override
            public void inboundTrailers(Metadata trailers) {
                isAnswered = true;
            }
        }
    }

    @Override
    public Connection connect(URI member) {
        return new StreamConnection(member, tls);
    }

    /** Uses HTTP/1.1, because etcd takes all HTTP/2 on a port without TLS for gRPC. */
    @Override
    public CompletableFuture<List<String>> metrics(URI member, Predicate<String> filter) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return readMetrics(member, filter);
                    } catch (IOException e) {
                        throw unreachable(member, e);
                    }
                },
                BLOCKING);
    }

    private List<String> readMetrics(URI member, Predicate<String> filter) throws IOException {
        var http = (HttpURLConnection) member.resolve("/metrics").toURL().openConnection(Proxy.NO_PROXY);
        if (http instanceof HttpsURLConnection https) {
            https.setSSLSocketFactory(
                    ((JdkSslContext) tls.builder().build()).context().getSocketFactory());
        }
        http.setInstanceFollowRedirects(false);
        http.setRequestProperty("Connection", "close");
        http.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
        http.setReadTimeout((int) CONNECT_TIMEOUT.toMillis());
        try (var page = new BufferedReader(new InputStreamReader(
                ByteStreams.limit(http.getInputStream(), MAX_METRICS_BYTES), StandardCharsets.UTF_8))) {
            var lines = new ArrayList<String>();
            for (var line = page.readLine(); line != null; line = page.readLine()) {
                if (filter.test(line)) lines.add(line);
            }
            return lines;
        } finally {
            http.disconnect();
        }
    }

    @Override
    public CompletableFuture<Boolean> acceptsConnections(URI member) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try (var socket = new Socket()) {
                        socket.connect(Channels.address(member), (int) CONNECT_TIMEOUT.toMillis());
                        return true;
                    } catch (IOException down) {
                        return false;
                    }
                },
                BLOCKING);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        channels.values().forEach(channel -> channel.thenAccept(ManagedChannel::shutdownNow));
    }
}
