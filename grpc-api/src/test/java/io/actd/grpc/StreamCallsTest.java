package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.mvcc.Event;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Streaming methods, called by grpc-java. */
class StreamCallsTest {
    private static TestServer server;
    private static TestCalls calls;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir);
        calls = new TestCalls(server);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    static StreamObserver<WatchRequest> watch(
            Channel channel, ReceivedResponses<WatchRequest, WatchResponse> responses) {
        return bidi(
                channel,
                "etcdserverpb.Watch/Watch",
                WatchRequest.getDefaultInstance(),
                WatchResponse.getDefaultInstance(),
                responses);
    }

    static <Q extends Message, R extends Message> StreamObserver<Q> bidi(
            Channel channel, String method, Q requestType, R responseType, ReceivedResponses<Q, R> responses) {
        var descriptor = TestServer.method(MethodType.BIDI_STREAMING, method, requestType, responseType);
        return ClientCalls.asyncBidiStreamingCall(channel.newCall(descriptor, CallOptions.DEFAULT), responses);
    }

    static <Q extends Message, R extends Message> ReceivedResponses<Q, R> serverStream(
            Channel channel, String method, Q request, R responseType) {
        var responses = new ReceivedResponses<Q, R>();
        var descriptor = TestServer.method(MethodType.SERVER_STREAMING, method, request, responseType);
        ClientCalls.asyncServerStreamingCall(channel.newCall(descriptor, CallOptions.DEFAULT), request, responses);
        return responses;
    }

    static WatchRequest create(String key) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes(key)))
                .build();
    }

    @Test
    void watch_createdThenEventsThenCanceled() throws Exception { // spec W-6, W-11, W-27
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        var requests = watch(server.channel(), responses);
        requests.onNext(create("w1"));
        assertTrue(responses.next().getCreated());
        long revision = calls.put("w1", "v").getHeader().getRevision();
        var events = responses.next();
        assertEquals(revision, events.getHeader().getRevision());
        assertEquals(Event.EventType.PUT, events.getEvents(0).getType());
        requests.onNext(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(0))
                .build());
        assertTrue(responses.next().getCanceled());
        responses.cancel();
    }

    /** Those requests are decoded on a pool, and the small ones on the event loop. */
    @ParameterizedTest
    @ValueSource(strings = {"identity", "gzip"})
    void largeAndCompressedRequestsOnOneStream_keepTheirOrder(String encoding) throws Exception { // spec W-2, LM-2
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        var call = server.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withCompression(encoding));
        var requests = ClientCalls.asyncBidiStreamingCall(call, responses);
        for (int id = 1; id <= 20; id++) {
            var request = create("w".repeat(id % 3 == 0 ? 100_000 : 10)).toBuilder();
            request.getCreateRequestBuilder().setWatchId(id);
            requests.onNext(request.build());
        }
        for (int id = 1; id <= 20; id++) assertEquals(id, responses.next().getWatchId());
        responses.cancel();
    }

    @Test
    void watchAfterHalfClose_keepsDeliveringEvents() throws Exception { // spec W-34
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        var requests = watch(server.channel(), responses);
        requests.onNext(create("w2"));
        assertTrue(responses.next().getCreated());
        requests.onCompleted();
        for (int i = 0; i < 3; i++) {
            calls.put("w2", "v" + i);
            assertEquals(
                    "v" + i, responses.next().getEvents(0).getKv().getValue().toStringUtf8());
        }
        assertTrue(responses.isQuiet());
        responses.cancel();
    }

    @Test
    void manyWatchesOnOneStream_allCreatedInOrder() throws Exception { // spec W-2, W-4
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        var requests = watch(server.channel(), responses);
        for (int i = 0; i < 500; i++) requests.onNext(create("w3-" + i));
        for (int i = 0; i < 500; i++) assertEquals(i, responses.next().getWatchId());
        responses.cancel();
    }

    @Test
    @Tag("slow")
    void thousandsOfWatchesOpenedAndCancelled_leaveConnectionAndOthersUnharmed() throws Exception {
        var otherWatch = new ReceivedResponses<WatchRequest, WatchResponse>();
        watch(server.channel(), otherWatch).onNext(create("witness"));
        assertTrue(otherWatch.next().getCreated());
        var open = new ArrayList<ReceivedResponses<WatchRequest, WatchResponse>>();
        for (int round = 0; round < 15; round++) {
            for (int i = 0; i < 200; i++) {
                var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
                watch(server.channel(), responses).onNext(create("many"));
                open.add(responses);
            }
            // Some are cancelled before their first response, some after.
            if (round % 2 == 0) {
                for (var responses : open) assertTrue(responses.next().getCreated());
            }
            open.forEach(ReceivedResponses::cancel);
            open.clear();
            calls.put("other", "fine");
        }
        long revision = calls.put("witness", "still").getHeader().getRevision();
        assertEquals(revision, otherWatch.next().getHeader().getRevision());
        assertTrue(otherWatch.isQuiet());
        otherWatch.cancel();
    }

    @Test
    void garbageInAWatch_failsOnlyThatStream() throws Exception {
        var otherWatch = new ReceivedResponses<WatchRequest, WatchResponse>();
        watch(server.channel(), otherWatch).onNext(create("g"));
        assertTrue(otherWatch.next().getCreated());
        var responses = new ReceivedResponses<PutRequest, WatchResponse>();
        // A string where the server expects a message of several levels.
        bidi(
                        server.channel(),
                        "etcdserverpb.Watch/Watch",
                        PutRequest.getDefaultInstance(),
                        WatchResponse.getDefaultInstance(),
                        responses)
                .onNext(PutRequest.newBuilder()
                        .setKey(ByteString.copyFrom(new byte[] {-1, -1, -1}))
                        .build());
        assertTrue(responses.status().startsWith("INTERNAL grpc: error unmarshalling request"), responses.status());
        calls.put("g", "v");
        assertEquals(1, otherWatch.next().getEventsCount());
        otherWatch.cancel();
    }

    @Test
    void oversizedWatchRequest_failsWithResourceExhausted() throws Exception {
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        var key = ByteString.copyFrom(new byte[3_000_000]);
        watch(server.channel(), responses)
                .onNext(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                        .build());
        assertTrue(
                responses.status().startsWith("RESOURCE_EXHAUSTED grpc: received message larger than max ("),
                responses.status());
    }

    @Test
    void keepAlives_areServedInOrderUntilHalfClose() throws Exception { // spec L-10, L-11, L-15
        long id = calls.grant(60, 0).getID();
        var responses = new ReceivedResponses<LeaseKeepAliveRequest, LeaseKeepAliveResponse>();
        var requests = bidi(
                server.channel(),
                "etcdserverpb.Lease/LeaseKeepAlive",
                LeaseKeepAliveRequest.getDefaultInstance(),
                LeaseKeepAliveResponse.getDefaultInstance(),
                responses);
        requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(4711).build());
        requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        requests.onCompleted();
        assertEquals(60, responses.next().getTTL());
        var unknown = responses.next();
        assertEquals(0, unknown.getTTL());
        assertEquals(4711, unknown.getID());
        assertEquals(60, responses.next().getTTL());
        assertEquals("OK null", responses.status());
    }

    @Test
    void rangeStream_mergesToTheUnaryResponse() throws Exception { // spec RS-1, RS-3, RS-4, RS-7
        var value = "x".repeat(2_000);
        for (int i = 0; i < 700; i++) calls.put("r%04d".formatted(i), value);
        for (long limit : new long[] {0, 5, 10, 333, 700, 1000}) {
            var request = RangeRequest.newBuilder()
                    .setKey(bytes("r"))
                    .setRangeEnd(bytes("s"))
                    .setLimit(limit)
                    .build();
            var expected = calls.range(request);
            var merged = merged(request);
            assertEquals(expected.getKvsList(), merged.getKvsList());
            assertEquals(expected.getMore(), merged.getMore());
            assertEquals(expected.getCount(), merged.getCount());
            assertEquals(expected.getHeader().getRevision(), merged.getHeader().getRevision());
        }
        // spec RS-6: chunks, none larger than a request may be
        var chunks = rangeStream(RangeRequest.newBuilder()
                .setKey(bytes("r"))
                .setRangeEnd(bytes("s"))
                .build());
        int count = 0;
        for (boolean last = false; !last; count++) {
            var chunk = chunks.next().getRangeResponse();
            last = chunk.hasHeader();
            assertTrue(chunk.getSerializedSize() < 2 * 1_572_864, () -> "a chunk of " + chunk.getSerializedSize());
        }
        assertTrue(count > 1);
        var none = RangeRequest.newBuilder().setKey(bytes("nothing-here")).build();
        assertEquals(0, merged(none).getCount());
        var counted = RangeRequest.newBuilder()
                .setKey(bytes("r"))
                .setRangeEnd(bytes("s"))
                .setCountOnly(true)
                .build();
        assertEquals(700, merged(counted).getCount());
    }

    /** etcd 3.7.1 gives these orders and errors, but sorts only within a chunk. */
    @Test
    void rangeStreamWithASortTarget_sortsAcrossChunksUnlessItHasAnOrder() throws Exception { // spec RS-2, RS-9
        for (var put : List.of("c9", "a9", "d2", "b1", "a9", "c4", "a3")) {
            calls.put("sorted/" + put.charAt(0), put.substring(1).repeat(420_000));
        }
        var orders = Map.of("VERSION", "bdca", "CREATE", "cadb", "MOD", "dbca", "VALUE", "bdac");
        for (var expected : orders.entrySet()) {
            var request = RangeRequest.newBuilder()
                    .setKey(bytes("sorted/"))
                    .setRangeEnd(bytes("sorted0"))
                    .setSortTarget(RangeRequest.SortTarget.valueOf(expected.getKey()));
            var keys = new StringBuilder();
            for (var kv : merged(request.build()).getKvsList()) {
                keys.append(kv.getKey().toStringUtf8().substring("sorted/".length()));
            }
            assertEquals(expected.getValue(), keys.toString());
            assertEquals(calls.range(request.setLimit(3).build()), merged(request.build()));
            assertEquals(
                    "UNIMPLEMENTED RangeStream does not support revision filters",
                    rangeStream(request.setMaxCreateRevision(1).build()).status());
            for (var order : List.of(RangeRequest.SortOrder.ASCEND, RangeRequest.SortOrder.DESCEND)) {
                assertEquals(
                        "UNIMPLEMENTED RangeStream does not support custom sort orders",
                        rangeStream(request.setSortOrder(order).build()).status());
            }
        }
    }

    private static ReceivedResponses<RangeRequest, RangeStreamResponse> rangeStream(RangeRequest request) {
        return serverStream(
                server.channel(), "etcdserverpb.KV/RangeStream", request, RangeStreamResponse.getDefaultInstance());
    }

    private static RangeResponse merged(RangeRequest request) throws Exception {
        var responses = rangeStream(request);
        var merged = RangeResponse.newBuilder();
        boolean last = false;
        while (!last) {
            var chunk = responses.next().getRangeResponse();
            merged.mergeFrom(chunk);
            last = chunk.hasHeader();
        }
        assertEquals("OK null", responses.status());
        return merged.build();
    }

    @Test
    void unsupportedOrInvalidRangeStream_isRejected() throws Exception { // spec RS-2
        var range = RangeRequest.newBuilder().setKey(bytes("r")).build();
        var descending =
                range.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND).build();
        assertEquals(
                "UNIMPLEMENTED RangeStream does not support custom sort orders",
                rangeStream(descending).status());
        var filtered = range.toBuilder().setMinModRevision(1).build();
        assertEquals(
                "UNIMPLEMENTED RangeStream does not support revision filters",
                rangeStream(filtered).status());
        assertEquals(
                "INVALID_ARGUMENT etcdserver: key is not provided",
                rangeStream(RangeRequest.getDefaultInstance()).status());
        var future = range.toBuilder().setRevision(1_000_000).build();
        assertEquals(
                "OUT_OF_RANGE etcdserver: mvcc: required revision is a future revision",
                rangeStream(future).status());
    }

    @Test
    void healthWatch_saysServingAndStaysOpen() throws Exception { // spec MD-5
        var responses = serverStream(
                server.channel(),
                "grpc.health.v1.Health/Watch",
                HealthCheckRequest.getDefaultInstance(),
                HealthCheckResponse.getDefaultInstance());
        assertEquals(HealthCheckResponse.ServingStatus.SERVING, responses.next().getStatus());
        assertTrue(responses.isQuiet());
        responses.cancel();
    }

    @Test
    void slowWatchReader_doesNotBlockWritesAndCatchesUp() throws Exception { // spec W-32
        var slow = new SlowReader();
        var descriptor = TestServer.method(
                MethodType.BIDI_STREAMING,
                "etcdserverpb.Watch/Watch",
                WatchRequest.getDefaultInstance(),
                WatchResponse.getDefaultInstance());
        var requests =
                ClientCalls.asyncBidiStreamingCall(server.channel().newCall(descriptor, CallOptions.DEFAULT), slow);
        requests.onNext(create("slow"));
        var value = "x".repeat(100_000);
        long last = IntStream.range(0, 100)
                .mapToLong(i -> calls.put("slow", value).getHeader().getRevision())
                .max()
                .orElseThrow();
        assertFalse(slow.hasReceived(last));
        slow.resume();
        TestServer.await("the slow reader catches up", () -> slow.hasReceived(last));
        slow.cancel();
    }
}
