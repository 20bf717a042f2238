package io.actd.grpc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.protocol.Pushback;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.grpc.Metadata;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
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
        var server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(service.build())
                .build()
                .start();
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
}
