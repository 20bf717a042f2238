package io.actd.bench;

import io.actd.protocol.api.KVGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** A minimal gRPC client with several connections. */
final class BenchClient implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private final ManagedChannel[] channels;
    private final String token;

    /**
     * @param tls whether to use TLS; accepts any certificate
     * @param token token of the user; empty without authentication
     */
    BenchClient(int port, int connections, boolean tls, String token) {
        this.token = token;
        channels = new ManagedChannel[connections];
        for (int i = 0; i < connections; i++) {
            var channel = NettyChannelBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
                    .directExecutor()
                    .maxInboundMessageSize(1 << 28);
            channels[i] = (tls ? channel.sslContext(anyCertificate()) : channel.usePlaintext()).build();
        }
    }

    private static SslContext anyCertificate() {
        try {
            return GrpcSslContexts.forClient()
                    .trustManager(InsecureTrustManagerFactory.INSTANCE)
                    .build();
        } catch (SSLException e) {
            throw new IllegalStateException(e);
        }
    }

    private Metadata headers() {
        var headers = new Metadata();
        if (!token.isEmpty()) headers.put(TOKEN, token);
        return headers;
    }

    /** Makes one call. The response is null if the status is not OK. */
    <Q, A> void send(
            int connection, MethodDescriptor<Q, A> method, Q request, BiConsumer<@Nullable A, Status> onResponse) {
        var call = channels[connection % channels.length].newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    private @Nullable A response;

                    @Override
                    public void onMessage(A message) {
                        response = message;
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        onResponse.accept(status.isOk() ? response : null, status);
                    }
                },
                headers());
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
    }

    /** Makes one call and waits for its response. Throws if the status is not OK. */
    <Q, A> A await(MethodDescriptor<Q, A> method, Q request) {
        return await(0, method, request);
    }

    /** Opens a connection now, so that no measured call has to. */
    void connect(int connection) {
        await(connection, KVGrpc.getRangeMethod(), Workloads.HOT_GET);
    }

    private <Q, A> A await(int connection, MethodDescriptor<Q, A> method, Q request) {
        var future = new CompletableFuture<A>();
        send(connection, method, request, (response, status) -> {
            if (response == null) future.completeExceptionally(status.asException());
            else future.complete(response);
        });
        return future.join();
    }

    /** Opens a bidirectional stream. */
    <Q, A> ClientCall<Q, A> open(int connection, MethodDescriptor<Q, A> method, ClientCall.Listener<A> listener) {
        var call = channels[connection % channels.length].newCall(method, CallOptions.DEFAULT);
        call.start(listener, headers());
        call.request(Integer.MAX_VALUE);
        return call;
    }

    @Override
    public void close() {
        for (var channel : channels) channel.shutdownNow();
    }
}
