package io.actd.extensions.standby.source;

import com.google.protobuf.Message;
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
import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reaches the source over the network. The calls to one of its members share a connection. */
public final class GrpcTransport implements SourceTransport {
    /** Runs what may block: looking up a host, reading certificates, and connecting. */
    static final Executor BLOCKING = Thread.ofVirtual().name("standby-source")::start;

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
            if (channel == null) {
                throw Connector.notSent(options.member(), new IOException("context deadline exceeded"));
            }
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
        channel = CompletableFuture.supplyAsync(() -> new Connector(tls).connect(member), BLOCKING);
        channels.put(member, channel);
        return channel;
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
            options.sender()
                    .metadata()
                    .forEach((name, value) ->
                            headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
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
            if (timedOut && options.timeout().compareTo(Connector.TIMEOUT) >= 0) channel.shutdown();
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

    @Override
    public CompletableFuture<List<String>> metrics(URI member, Predicate<String> filter) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return new SourcePages(tls).metrics(member, filter);
                    } catch (IOException | IllegalArgumentException e) {
                        throw Connector.notSent(member.resolve("/metrics"), e);
                    }
                },
                BLOCKING);
    }

    @Override
    public CompletableFuture<Void> tryConnection(URI member, boolean withCertificate) {
        var connector = new Connector(withCertificate ? tls : new TlsOptions(tls.caFile(), null, null, false));
        return CompletableFuture.runAsync(() -> connector.connect(member).shutdownNow(), BLOCKING);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        channels.values().forEach(channel -> channel.thenAccept(ManagedChannel::shutdownNow));
    }
}
