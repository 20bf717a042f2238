package io.actd.grpc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.protocol.Pushback;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RpcStreamTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Calls a server that rejects one attempt with each of the hints, and then succeeds. */
    private static PutResponse put(String... hints) throws IOException {
        var remaining = new ConcurrentLinkedQueue<>(List.of(hints));
        var service = ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                .addMethod(KVGrpc.getPutMethod(), ServerCalls.asyncUnaryCall((request, response) -> {
                    if (remaining.isEmpty()) {
                        response.onNext(PutResponse.getDefaultInstance());
                        response.onCompleted();
                        return;
                    }
                    var trailers = new Metadata();
                    trailers.put(
                            Metadata.Key.of(Pushback.TRAILER, Metadata.ASCII_STRING_MARSHALLER), remaining.remove());
                    response.onError(Status.RESOURCE_EXHAUSTED
                            .withDescription("rate limit")
                            .asException(trailers));
                }));
        var server = serve(service);
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                .usePlaintext()
                .build();
        try (var stream = new RpcStream<>(channel, KVGrpc.getPutMethod(), TIMEOUT, TIMEOUT, new Metadata())) {
            stream.send(PutRequest.getDefaultInstance(), true);
            return stream.next(TIMEOUT.toNanos());
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    @Test
    void rejectionsWithHints_areRetried() throws IOException {
        assertNotNull(put("0", "30"));
    }

    @Test
    void hintBeyondTheTimeout_failsWithTheServersError() {
        assertEquals(
                "rate limit",
                assertThrows(RpcException.class, () -> put("60000")).text());
    }

    @Test
    void streamEndedWithDeadlineExceeded_failsThePoll() throws IOException {
        var service = ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                .addMethod(
                        KVGrpc.getRangeStreamMethod(),
                        ServerCalls.asyncServerStreamingCall(
                                (request, responses) -> responses.onError(Status.DEADLINE_EXCEEDED.asException())));
        var server = serve(service);
        try (var client = client(server, "");
                var stream = client.stream(KVGrpc.getRangeStreamMethod())) {
            assertNull(stream.poll(0));
            stream.send(RangeRequest.getDefaultInstance(), true);
            var failure = assertThrows(RpcException.class, () -> stream.poll(TIMEOUT.toNanos()));
            assertEquals(Code.DEADLINE_EXCEEDED, failure.code());
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    void failedLogin_isRepeatedForTheNextStream() throws IOException {
        var logins = new AtomicInteger();
        var service = ServerServiceDefinition.builder(AuthGrpc.SERVICE_NAME)
                .addMethod(AuthGrpc.getAuthenticateMethod(), ServerCalls.asyncUnaryCall((request, response) -> {
                    if (logins.incrementAndGet() == 1) {
                        response.onError(Status.UNAVAILABLE.asException());
                        return;
                    }
                    response.onNext(
                            AuthenticateResponse.newBuilder().setToken("second").build());
                    response.onCompleted();
                }));
        var server = serve(service);
        try (var client = client(server, "alice")) {
            assertThrows(RpcClient.AuthenticationException.class, () -> client.stream(KVGrpc.getRangeStreamMethod()));
            client.stream(KVGrpc.getRangeStreamMethod()).close();
            assertEquals("second", client.token());
        } finally {
            server.shutdownNow();
        }
    }

    private static Server serve(ServerServiceDefinition.Builder service) throws IOException {
        return NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(service.build())
                .build()
                .start();
    }

    private static RpcClient client(Server server, String user) {
        var endpoints = List.of(URI.create("http://127.0.0.1:" + server.getPort()));
        var tls = new TlsOptions(null, null, null, false);
        return new RpcClient(new RpcClient.Settings(endpoints, tls, TIMEOUT, TIMEOUT, user, "", ""));
    }
}
