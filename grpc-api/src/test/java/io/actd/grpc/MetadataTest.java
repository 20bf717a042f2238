package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metadata of requests and responses (spec requests.md). */
class MetadataTest {
    private static final Map<String, Integer> REQUESTS = new ConcurrentHashMap<>();
    private static TestServer server;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var metrics = new ApiMetrics() {
            @Override
            public void recordClientRequest(boolean stream, @Nullable String version) {
                REQUESTS.merge((stream ? "stream " : "unary ") + version, 1, Integer::sum);
            }
        };
        server = TestServer.start(dir, TestApiConfig.defaults("3.6.0"), metrics, 2L << 30, api -> api);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    /** Everything that a call returns. */
    private record CallResult(List<PutResponse> messages, Set<String> headers, Set<String> trailers, Status status) {}

    private static CallResult put(PutRequest request) throws Exception {
        var seen = new CompletableFuture<CallResult>();
        var messages = new ArrayList<PutResponse>();
        var headers = new ArrayList<String>();
        var call = server.channel()
                .newCall(
                        TestServer.unary("etcdserverpb.KV/Put", request, PutResponse.getDefaultInstance()),
                        CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata metadata) {
                        headers.addAll(metadata.keys());
                    }

                    @Override
                    public void onMessage(PutResponse message) {
                        messages.add(message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        seen.complete(new CallResult(messages, Set.copyOf(headers), trailers.keys(), status));
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
        return seen.get(60, TimeUnit.SECONDS);
    }

    @Test
    void response_hasNoCustomMetadata() throws Exception { // spec MD-4
        var seen = put(PutRequest.newBuilder().setKey(bytes("k")).build());
        assertEquals(Status.Code.OK, seen.status().getCode());
        assertEquals(1, seen.messages().size());
        assertEquals(Set.of(), customHeaders(seen.headers()));
        assertEquals(Set.of(), customHeaders(seen.trailers()));
    }

    @Test
    void error_hasNoMessageOrCustomTrailers() throws Exception { // spec H-3, MD-4
        var seen = put(PutRequest.getDefaultInstance());
        assertEquals("etcdserver: key is not provided", seen.status().getDescription());
        assertEquals(List.of(), seen.messages());
        assertEquals(Set.of(), customHeaders(seen.trailers()));
    }

    /** Removes the standard HTTP headers. */
    private static Set<String> customHeaders(Set<String> all) {
        var rest = new HashSet<>(all);
        rest.removeAll(Set.of("content-type", "content-length", "date", "server"));
        return rest;
    }

    /** A stock pekko-http server closes the connection beyond 8 192 characters or 64 fields; etcd serves the call. */
    @Test
    void largeMetadata_isAcceptedUpToTheLimitAndKeepsTheConnection() throws Exception {
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        StreamCallsTest.watch(server.channel(), responses).onNext(StreamCallsTest.create("watched"));
        assertTrue(responses.next().getCreated());

        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("x-long", Metadata.ASCII_STRING_MARSHALLER), "v".repeat(100_000));
        for (int i = 0; i < 100; i++) metadata.put(Metadata.Key.of("x-" + i, Metadata.ASCII_STRING_MARSHALLER), "v");
        var channel =
                ClientInterceptors.intercept(server.channel(), MetadataUtils.newAttachHeadersInterceptor(metadata));
        var put = PutRequest.newBuilder().setKey(bytes("watched")).build();
        var method = TestServer.unary("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
        ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, put);
        assertEquals(1, responses.next().getEventsCount());

        metadata.put(Metadata.Key.of("x-long", Metadata.ASCII_STRING_MARSHALLER), "v".repeat(2 << 20));
        assertEquals(
                "RESOURCE_EXHAUSTED actd: received metadata larger than max (2097152 bytes, 250 fields)",
                TestServer.errorOf(() -> ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, put)));
        server.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
        assertEquals(1, responses.next().getEventsCount());
        responses.cancel();
    }

    @Test
    void clientApiVersion_isOnlyCounted() throws Exception { // spec MD-1, MD-3
        var range = RangeRequest.newBuilder().setKey(bytes("k")).build();
        server.callWith(
                "client-api-version", "3.6", "etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance());
        server.callWith("x-unknown", "whatever", "etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance());
        assertEquals(1, REQUESTS.get("unary 3.6"), REQUESTS::toString);
        assertTrue(REQUESTS.get("unary null") >= 1, REQUESTS::toString);

        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3.5");
        var versioned =
                ClientInterceptors.intercept(server.channel(), MetadataUtils.newAttachHeadersInterceptor(metadata));
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        StreamCallsTest.watch(versioned, responses).onNext(StreamCallsTest.create("k"));
        assertTrue(responses.next().getCreated());
        responses.cancel();
        assertEquals(1, REQUESTS.get("stream 3.5"));
    }
}
