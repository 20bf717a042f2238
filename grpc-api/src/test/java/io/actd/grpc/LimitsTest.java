package io.actd.grpc;

import static io.actd.grpc.TestServer.await;
import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.actd.grpc.config.ApiConfig.ConnectionLimits;
import io.actd.grpc.config.ApiConfig.KeepAlive;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.Limit;
import io.actd.statemachine.operation.Operation;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Limits on clients, set so low that harmless input reaches them. */
class LimitsTest {
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GOAWAY = 7;
    private static final int WINDOW_UPDATE = 8;
    private static final int FRAME_SIZE_ERROR = 6;
    private static final int REFUSED_STREAM = 7;

    @TempDir
    private Path dir;

    private long heapBytes = 1 << 30;
    private Duration pingTimeout = Duration.ofMinutes(1);

    private final Map<Limit, Integer> exceeded = new ConcurrentHashMap<>();

    private final ApiMetrics metrics = new ApiMetrics() {
        @Override
        public void recordLimitExceeded(Limit limit) {
            exceeded.merge(limit, 1, Integer::sum);
        }
    };

    private TestServer start(int connections, String settings) throws Exception {
        return start(connections, 0, settings);
    }

    private TestServer start(int connections, int streams, String settings) throws Exception {
        var config = new TestApiConfig();
        config.connections =
                new ConnectionLimits(streams, connections, new KeepAlive(Duration.ofMillis(100), pingTimeout));
        return TestServer.start(
                dir,
                config.build("3.7.1"),
                metrics,
                2L << 30,
                api -> api,
                null,
                settings,
                MemoryBudgets.ofHeap(heapBytes));
    }

    /** A bare HTTP/2 connection. */
    private static Socket connect(TestServer server) throws IOException {
        var socket = new Socket("127.0.0.1", server.port());
        socket.setSoTimeout(20_000);
        socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        send(socket, SETTINGS, 0, 0, new byte[0]);
        return socket;
    }

    private static void send(Socket socket, int type, int flags, int stream, byte[] payload) throws IOException {
        socket.getOutputStream().write(frame(type, flags, stream, payload));
    }

    private static byte[] frame(int type, int flags, int stream, byte[] payload) {
        var frame = new ByteArrayOutputStream();
        frame.writeBytes(
                new byte[] {0, (byte) (payload.length >> 8), (byte) payload.length, (byte) type, (byte) flags});
        frame.writeBytes(new byte[] {0, 0, (byte) (stream >> 8), (byte) stream});
        frame.writeBytes(payload);
        return frame.toByteArray();
    }

    /** Sends many copies of a frame in one write, because the server may close the connection after any of them. */
    private static void flood(Socket socket, int frames, int type, byte[] payload) throws IOException {
        var all = new ByteArrayOutputStream();
        for (int i = 0; i < frames; i++) all.writeBytes(frame(type, 0, 0, payload));
        socket.getOutputStream().write(all.toByteArray());
    }

    private static boolean awaitClosed(Socket socket) throws IOException {
        try {
            while (socket.getInputStream().read() >= 0) {}
            return true;
        } catch (SocketException reset) {
            return true;
        }
    }

    @Test
    void tooManyConnectionsFromOneAddress_areRejected() throws Exception {
        try (var server = start(2, "");
                var first = connect(server);
                var second = connect(server)) {
            assertTrue(first.getInputStream().read() >= 0);
            assertTrue(second.getInputStream().read() >= 0);
            try (var third = new Socket("127.0.0.1", server.port())) {
                third.setSoTimeout(20_000);
                assertTrue(awaitClosed(third));
            }
            assertEquals(Map.of(Limit.CONNECTIONS, 1), exceeded);
            second.close();
            await("a connection is accepted again", () -> {
                try (var next = connect(server)) {
                    return next.getInputStream().read() >= 0;
                } catch (IOException e) {
                    return false;
                }
            });
        }
    }

    @Test
    void manyCallsOnOneConnection_areAllServed() throws Exception {
        try (var server = start(0, "")) {
            var watches = new ArrayList<ReceivedResponses<WatchRequest, WatchResponse>>();
            for (int i = 0; i < 300; i++) {
                var watch = new ReceivedResponses<WatchRequest, WatchResponse>();
                StreamCallsTest.watch(server.channel(), watch).onNext(StreamCallsTest.create("k"));
                watches.add(watch);
            }
            for (var watch : watches) assertTrue(watch.next().getCreated());
        }
    }

    @Test
    void idleConnections_useLittleMemory() throws Exception {
        int connections = 200;
        try (var server = start(0, "")) {
            var open = new ArrayList<Socket>();
            try {
                open.add(connect(server)); // loads the classes
                open.getFirst().getInputStream().readNBytes(9);
                long before = usedHeap();
                for (int i = 0; i < connections; i++) {
                    open.add(connect(server));
                    open.getLast().getInputStream().readNBytes(9); // the settings of the server
                }
                long each = (usedHeap() - before) / connections;
                assertTrue(each < 100 << 10, each + " bytes");
            } finally {
                for (var socket : open) socket.close();
            }
        }
    }

    private static long usedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    @Test
    void tooManyCallsOnOneConnection_areRejected() throws Exception {
        try (var server = start(0, 3, "");
                var socket = connect(server)) {
            // None of these requests is complete, so all stay open.
            for (int i = 0; i < 10; i++) send(socket, HEADERS, 4, 2 * i + 1, headers("/etcdserverpb.KV/Put"));
            for (int rejected = 0; rejected < 6; rejected++) assertEquals(REFUSED_STREAM, next(socket, RST_STREAM)[3]);
            await("each rejection is counted", () -> exceeded.getOrDefault(Limit.CALLS, 0) >= 6);
            assertEquals(
                    2,
                    new TestCalls(server).put("other", "connection").getHeader().getRevision());
        }
    }

    @Test
    void pingFlood_closesTheConnection() throws Exception {
        var few = "actd.api.idle-frames-per-second = 5";
        try (var server = start(0, few);
                var socket = connect(server)) {
            flood(socket, 20, PING, new byte[8]);
            assertTrue(awaitClosed(socket));
            await("it is counted", () -> exceeded.containsKey(Limit.FRAMES));
        }
    }

    @Test
    void callsAreCancelledAtOnce_closesTheConnection() throws Exception {
        try (var server = start(0, "actd.api.idle-frames-per-second = 5");
                var socket = connect(server)) {
            var all = new ByteArrayOutputStream();
            for (int stream = 1; stream < 100; stream += 2) {
                all.writeBytes(frame(HEADERS, 4, stream, headers("/etcdserverpb.KV/Put")));
                all.writeBytes(frame(RST_STREAM, 0, stream, new byte[4]));
            }
            socket.getOutputStream().write(all.toByteArray());
            assertTrue(awaitClosed(socket));
            await("it is counted", () -> exceeded.containsKey(Limit.FRAMES));
        }
    }

    @Test
    void manyCallsAreCancelledAfterWaiting_connectionStaysOpen() throws Exception {
        try (var server = start(0, "actd.api.idle-frames-per-second = 5");
                var socket = connect(server)) {
            for (int i = 0; i < 50; i++) send(socket, HEADERS, 4, 2 * i + 1, headers("/etcdserverpb.KV/Put"));
            var get = RangeRequest.newBuilder().setKey(bytes("k")).build();
            sendRequest(socket, 101, "/etcdserverpb.KV/Range", get);
            next(socket, DATA);
            while (ByteBuffer.wrap(next(socket, PING)).getLong() != 0) {} // the ping after 100 ms of silence
            for (int i = 0; i < 50; i++) send(socket, RST_STREAM, 0, 2 * i + 1, new byte[4]);
            sendRequest(socket, 103, "/etcdserverpb.KV/Range", get);
            next(socket, DATA);
            assertEquals(Map.of(), exceeded);
        }
    }

    @Test
    void framesOfEndedCallsWithoutMemory_connectionStaysOpen() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            var get = RangeRequest.newBuilder().setKey(bytes("k")).build();
            sendRequest(socket, 1, "/etcdserverpb.KV/Range", get);
            next(socket, DATA);
            for (var budget : List.of(MemoryBudgets.Budget.CONNECTIONS, MemoryBudgets.Budget.LONG_LIVED)) {
                var memory = server.member().memory().of(budget);
                memory.acquire(3 * memory.limitBytes());
            }
            var late = new ByteArrayOutputStream();
            for (int i = 0; i < 10_000; i++) late.writeBytes(frame(RST_STREAM, 0, 1, new byte[4]));
            late.writeBytes(frame(HEADERS, 4, 3, headers("/etcdserverpb.Watch/Watch")));
            socket.getOutputStream().write(late.toByteArray());
            assertEquals(REFUSED_STREAM, next(socket, RST_STREAM)[3]);
        }
    }

    @Test
    void shortResponseWaitsForItsWindowWithoutMemory_isNotLost() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            send(socket, SETTINGS, 0, 0, new byte[] {0, 4, 0, 0, 0, 0}); // INITIAL_WINDOW_SIZE
            var memory = server.member().memory().of(MemoryBudgets.Budget.CONNECTIONS);
            send(socket, HEADERS, 4, 1, headers("/etcdserverpb.KV/Put"));
            await("the request waits for its body", () -> memory.usedBytes() > 512);
            memory.acquire(3 * memory.limitBytes());
            var put = PutRequest.newBuilder().setKey(bytes("k")).build();
            send(socket, DATA, 1, 1, TestServer.frame(put).toArray());
            next(socket, HEADERS);
            send(socket, WINDOW_UPDATE, 0, 1, new byte[] {0, 0, 1, 0});
            assertTrue(next(socket, DATA).length > 0);
        }
    }

    @Test
    void settingsFlood_closesTheConnection() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            flood(socket, 1000, SETTINGS, new byte[0]);
            assertTrue(awaitClosed(socket));
            await("it is counted", () -> exceeded.containsKey(Limit.FRAMES));
        }
    }

    @Test
    void idleTimeout_closesIdleConnectionsButNotQuietWatches() throws Exception {
        try (var server = start(0, "actd.api.server.idle-timeout = 3 s")) {
            var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
            StreamCallsTest.watch(server.channel(), responses).onNext(StreamCallsTest.create("k"));
            assertTrue(responses.next().getCreated());
            try (var socket = connect(server)) {
                assertTrue(awaitClosed(socket));
            }
            await("it is counted", () -> exceeded.containsKey(Limit.IDLE));
            assertTrue(responses.isQuiet());
            assertEquals(1, exceeded.get(Limit.IDLE));
        }
    }

    @Test
    void incompleteUnaryRequest_timesOutAndFreesItsMemory() throws Exception {
        try (var server = start(0, "actd.api.request-receive-timeout = 300 ms");
                var socket = connect(server)) {
            send(socket, HEADERS, 4, 1, headers("/etcdserverpb.KV/Put"));
            send(socket, DATA, 0, 1, new byte[] {0, 0, 0, 1, 0, 7}); // 256 bytes are announced
            await("it is counted", () -> exceeded.containsKey(Limit.BODY));
            await(
                    "the memory is freed",
                    () -> server.member()
                                    .memory()
                                    .of(MemoryBudgets.Budget.REQUESTS)
                                    .usedBytes()
                            == 0);
        }
    }

    @Test
    void incompleteStreamMessage_timesOut() throws Exception {
        try (var server = start(0, "actd.api.request-receive-timeout = 300 ms");
                var socket = connect(server)) {
            send(socket, HEADERS, 4, 1, headers("/etcdserverpb.Watch/Watch"));
            send(socket, DATA, 0, 1, new byte[] {0, 0, 0, 1, 0, 7}); // 256 bytes are announced
            await("it is counted", () -> exceeded.containsKey(Limit.BODY));
        }
    }

    @Test
    void incompleteRequestsOfOneConnection_doNotStarveOthers() throws Exception {
        heapBytes = 128 << 20;
        try (var server = start(0, "");
                var socket = connect(server)) {
            var requests = server.member().memory().of(MemoryBudgets.Budget.REQUESTS);
            long taken = requests.limitBytes() - 400_000;
            requests.acquire(taken);
            var longLived = server.member().memory().of(MemoryBudgets.Budget.LONG_LIVED);
            longLived.acquire(longLived.limitBytes());
            var incomplete = Arrays.copyOf(new byte[] {0, 0, 1, 0, 0}, 10_000);
            for (int i = 0; i < 50; i++) {
                send(socket, HEADERS, 4, 2 * i + 1, headers("/etcdserverpb.Watch/Watch"));
                send(socket, DATA, 0, 2 * i + 1, incomplete);
            }
            for (int i = 0; i < 50 + 15; i++) next(socket, HEADERS); // all responses begin, and some fail
            var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
            StreamCallsTest.watch(server.channel(), responses).onNext(StreamCallsTest.create("k".repeat(30_000)));
            assertTrue(responses.next().getCreated());
            requests.release(taken);
        }
    }

    @Test
    void partiallyReceivedRequest_blocksNoOtherCall() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            var put = PutRequest.newBuilder()
                    .setKey(bytes("k"))
                    .setValue(bytes("v".repeat(20_000)))
                    .build();
            byte[] message = TestServer.frame(put).toArray();
            send(socket, HEADERS, 4, 1, headers("/etcdserverpb.KV/Put"));
            send(socket, DATA, 0, 1, Arrays.copyOf(message, 10_000));
            sendRequest(
                    socket,
                    3,
                    "/etcdserverpb.KV/Range",
                    RangeRequest.newBuilder().setKey(put.getKey()).build());
            next(socket, DATA);
            assertEquals(0, new TestCalls(server).get("k").getCount());

            send(socket, DATA, 1, 1, Arrays.copyOfRange(message, 10_000, message.length));
            next(socket, DATA);
            assertEquals(
                    put.getValue(), new TestCalls(server).get("k").getKvs(0).getValue());
            var memory = server.member().memory();
            await(
                    "the memory is freed",
                    () -> memory.of(MemoryBudgets.Budget.REQUESTS).usedBytes()
                                    + memory.of(MemoryBudgets.Budget.CONNECTIONS)
                                            .usedBytes()
                            == 0);
        }
    }

    @Test
    void manyStalledUploads_leaveHalfOfTheirConnectionsShareToOtherCalls() throws Exception {
        heapBytes = 128 << 20;
        try (var server = start(0, "");
                var socket = connect(server)) {
            var requests = server.member().memory().of(MemoryBudgets.Budget.REQUESTS);
            for (int i = 0; i < 100; i++) {
                send(socket, HEADERS, 4, 2 * i + 1, headers("/etcdserverpb.KV/Put"));
                send(socket, DATA, 0, 2 * i + 1, new byte[] {0, 0, 4, 0, 0}); // 256 KiB are announced
            }
            await("uploads are admitted", () -> requests.usedBytes() > requests.limitBytes() / 4);
            var get = RangeRequest.newBuilder().setKey(bytes("k")).build();
            for (int stream : List.of(201, 203)) { // the second follows the admission of all earlier requests
                sendRequest(socket, stream, "/etcdserverpb.KV/Range", get);
                next(socket, DATA);
            }
            assertTrue(requests.usedBytes() < requests.limitBytes() / 2);
        }
    }

    @Test
    void idleStreamsOfOneConnection_doNotStarveOthers() throws Exception {
        heapBytes = 128 << 20;
        try (var server = start(0, "");
                var socket = connect(server)) {
            var memory = server.member().memory().of(MemoryBudgets.Budget.CONNECTIONS);
            memory.acquire(memory.limitBytes() - 400_000);
            var longLived = server.member().memory().of(MemoryBudgets.Budget.LONG_LIVED);
            longLived.acquire(longLived.limitBytes());
            for (int i = 0; i < 120; i++) {
                send(socket, HEADERS, 4, 2 * i + 1, headers("/etcdserverpb.Lease/LeaseKeepAlive"));
            }
            await("it is counted", () -> exceeded.getOrDefault(Limit.MEMORY, 0) >= 50);
            var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
            StreamCallsTest.watch(server.channel(), responses).onNext(StreamCallsTest.create("k"));
            assertTrue(responses.next().getCreated());
        }
    }

    /** Unread responses wait in memory up to a limit, and other clients are still served. */
    @Test
    void unreadLargeResponses_areBounded() throws Exception {
        heapBytes = 256 << 20;
        try (var server = start(0, "actd.scheduler.memory-timeout = 1 ms")) {
            var calls = new TestCalls(server);
            var large = PutRequest.newBuilder()
                    .setKey(bytes("large"))
                    .setValue(ByteString.copyFrom(new byte[1 << 20]))
                    .setPrevKv(true)
                    .build();
            calls.put(large);
            var get = RangeRequest.newBuilder().setKey(large.getKey()).build();
            var responseMemory = server.member().memory().of(MemoryBudgets.Budget.REPLIES);
            try (var socket = connect(server)) {
                int asked = (int) (responseMemory.limitBytes() >> 20) + 10;
                for (int i = 0; i < asked; i++) sendRequest(socket, 2 * i + 1, "/etcdserverpb.KV/Range", get);
                // A response reserves more at first. The calls that are rejected meanwhile must be replaced.
                var stream = new AtomicInteger(2 * asked - 1);
                await("most of the memory", () -> {
                    if (responseMemory.usedBytes() > responseMemory.limitBytes() * 2 / 3) return true;
                    assertDoesNotThrow(() -> sendRequest(socket, stream.addAndGet(2), "/etcdserverpb.KV/Range", get));
                    return false;
                });
                assertEquals(large.getValue(), calls.range(get).getKvs(0).getValue());
                assertTrue(responseMemory.usedBytes() <= responseMemory.limitBytes());

                long rest = responseMemory.limitBytes();
                responseMemory.acquire(rest);
                assertEquals("UNKNOWN etcdserver: too many requests", TestServer.errorOf(() -> calls.range(get)));
                assertEquals(3, calls.put("small", "v").getHeader().getRevision());
                assertEquals(1, calls.get("small").getCount());
                // The command was applied, and only its response is lost.
                assertEquals(
                        "RESOURCE_EXHAUSTED etcdserver: the write was applied, but its response could not be sent",
                        TestServer.errorOf(() -> calls.put(large)));
                assertEquals(4, calls.get("small").getHeader().getRevision());
                responseMemory.release(rest);
            }
            await("the memory is freed", () -> responseMemory.usedBytes() == 0);
            assertEquals(large.getValue(), calls.range(get).getKvs(0).getValue());
            await("the memory is freed", () -> responseMemory.usedBytes() == 0);
        }
    }

    @Test
    void unreadSmallResponses_areBounded() throws Exception {
        heapBytes = 128 << 20;
        try (var server = start(0, "")) {
            var calls = new TestCalls(server);
            int length = 30_000;
            calls.put("k", "v".repeat(length));
            var get = RangeRequest.newBuilder().setKey(bytes("k")).build();
            var memory = server.member().memory().of(MemoryBudgets.Budget.CONNECTIONS);
            try (var socket = connect(server)) {
                for (int i = 0; i < 1000; i++) sendRequest(socket, 2 * i + 1, "/etcdserverpb.KV/Range", get);
                await("the rest waits", () -> server.processor().scheduler().waiting(Operation.Priority.NORMAL) > 300);
                assertTrue(memory.usedBytes() <= memory.limitBytes());
                assertEquals(length, calls.range(get).getKvs(0).getValue().size());
            }
            await("the memory is freed", () -> memory.usedBytes() == 0);
        }
    }

    /** Two values fit one strict response; thirty make a long range, which is sent in parts. */
    @ParameterizedTest
    @ValueSource(ints = {2, 30})
    void stalledLargeResponse_isChargedToItsConnection(int values) throws Exception {
        try (var server = start(0, "actd.api.request-receive-timeout = 2 s")) {
            var calls = new TestCalls(server);
            for (int i = 0; i < values; i++) calls.put("k" + i, "v".repeat(100_000));
            var get = RangeRequest.newBuilder()
                    .setKey(bytes("k"))
                    .setRangeEnd(bytes("l"))
                    .build();
            var memory = server.member().memory().of(MemoryBudgets.Budget.CONNECTIONS);
            try (var socket = connect(server)) {
                sendRequest(socket, 1, "/etcdserverpb.KV/Range", get);
                await("it is counted", () -> memory.usedBytes() > 30_000);
                var responseMemory = server.member().memory().of(MemoryBudgets.Budget.REPLIES);
                assertEquals(values == 2, responseMemory.usedBytes() == 0, "only a long range has more to read");
            }
            await("the memory is freed", () -> memory.usedBytes() == 0);
        }
    }

    @Test
    void largeResponseSentOrReset_freesItsMemory() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            new TestCalls(server).put("k", "v".repeat(100_000));
            var get = RangeRequest.newBuilder().setKey(bytes("k")).build();
            var responseMemory = server.member().memory().of(MemoryBudgets.Budget.REPLIES);
            sendRequest(socket, 1, "/etcdserverpb.KV/Range", get);
            next(socket, HEADERS);
            assertTrue(responseMemory.usedBytes() > 100_000);
            send(socket, WINDOW_UPDATE, 0, 0, new byte[] {0, 1, 0, 0});
            send(socket, WINDOW_UPDATE, 0, 1, new byte[] {0, 1, 0, 0});
            next(socket, HEADERS); // the trailers
            await("the memory is freed", () -> responseMemory.usedBytes() == 0);

            sendRequest(socket, 3, "/etcdserverpb.KV/Range", get);
            next(socket, HEADERS);
            assertTrue(responseMemory.usedBytes() > 100_000);
            send(socket, RST_STREAM, 0, 3, new byte[4]);
            send(socket, PING, 0, 0, new byte[8]);
            next(socket, PING);
            assertEquals(0, responseMemory.usedBytes());
        }
    }

    @Test
    void smallStreamWindow_isRespected() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            send(socket, SETTINGS, 0, 0, new byte[] {0, 4, 0, 0, 0, 3}); // INITIAL_WINDOW_SIZE
            sendRequest(
                    socket,
                    1,
                    "/etcdserverpb.KV/Range",
                    RangeRequest.newBuilder().setKey(bytes("k")).build());
            assertEquals(3, next(socket, DATA).length);
            send(socket, WINDOW_UPDATE, 0, 1, new byte[] {0, 0, 0, 2});
            var prefixEnd = next(socket, DATA);
            assertEquals(2, prefixEnd.length);
            send(socket, SETTINGS, 0, 0, new byte[] {0, 4, 0, 0, 1, 0});
            assertEquals(prefixEnd[1], next(socket, DATA).length);
            next(socket, HEADERS);
        }
    }

    @Test
    void newStream_getsHeadersWithItsFirstResponseAndAWindowWhenItNeedsOne() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            next(socket, WINDOW_UPDATE); // that of the connection
            send(socket, HEADERS, 4, 1, headers("/etcdserverpb.Watch/Watch"));
            var withoutResponse = TestServer.frame(WatchRequest.getDefaultInstance());
            send(socket, DATA, 0, 1, withoutResponse.toArray());
            send(socket, PING, 0, 0, new byte[8]);
            var early = nextOfEach(socket, PING).keySet();
            assertFalse(early.contains(HEADERS) || early.contains(WINDOW_UPDATE), early::toString);

            var create = WatchRequest.newBuilder();
            create.getCreateRequestBuilder().setKey(bytes("k".repeat(600)));
            send(socket, DATA, 0, 1, TestServer.frame(create.build()).toArray());
            var frames = nextOfEach(socket, DATA).keySet();
            assertTrue(frames.containsAll(List.of(HEADERS, WINDOW_UPDATE)), frames::toString);
        }
    }

    @Test
    void oversizedFrame_closesTheConnection() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            socket.getOutputStream().write(frame(DATA, 0, 1, new byte[(1 << 14) + 1]), 0, 9);
            assertEquals(FRAME_SIZE_ERROR, next(socket, GOAWAY)[7]);
            assertTrue(awaitClosed(socket));
        }
    }

    @Test
    void requestCrossesFirstGoAway_isServed() throws Exception {
        try (var server = start(0, "");
                var socket = connect(server)) {
            next(socket, SETTINGS);
            var stopped = server.stopServing(Duration.ofMinutes(1));
            assertEquals(
                    Integer.MAX_VALUE, ByteBuffer.wrap(next(socket, GOAWAY)).getInt());
            var ping = next(socket, PING);
            sendRequest(
                    socket,
                    1,
                    "/etcdserverpb.KV/Put",
                    PutRequest.newBuilder().setKey(bytes("k")).build());
            send(socket, PING, 1, 0, ping);
            var frames = nextOfEach(socket, DATA, GOAWAY);
            assertEquals(1, ByteBuffer.wrap(frames.get(GOAWAY)).getInt());
            assertTrue(awaitClosed(socket));
            stopped.toCompletableFuture().get();
        }
    }

    @Test
    void unacknowledgedPing_closesTheConnection() throws Exception {
        pingTimeout = Duration.ofMillis(100);
        try (var server = start(0, "");
                var socket = connect(server)) {
            send(socket, HEADERS, 4, 1, headers("/etcdserverpb.Watch/Watch"));
            assertTrue(awaitClosed(socket));
            assertEquals(Map.of(Limit.IDLE, 1), exceeded);
        }
    }

    /** The payload of the next frame of this type. */
    private static byte[] next(Socket socket, int type) throws IOException {
        return nextOfEach(socket, type).get(type);
    }

    /** Reads until a frame of each type has arrived, in any order; returns the payloads by type. */
    private static Map<Integer, byte[]> nextOfEach(Socket socket, Integer... types) throws IOException {
        var frames = new DataInputStream(socket.getInputStream());
        var payloads = new HashMap<Integer, byte[]>();
        while (!payloads.keySet().containsAll(List.of(types))) {
            int lengthAndType = frames.readInt();
            frames.skipNBytes(5);
            payloads.put(lengthAndType & 0xff, frames.readNBytes(lengthAndType >>> 8));
        }
        return payloads;
    }

    /** Sends a complete request without reading its response. */
    private static void sendRequest(Socket socket, int stream, String path, MessageLite request) throws IOException {
        send(socket, HEADERS, 4, stream, headers(path));
        send(socket, DATA, 1, stream, TestServer.frame(request).toArray());
    }

    /** An HPACK block that uses only the static table. */
    private static byte[] headers(String path) {
        var block = new ByteArrayOutputStream();
        block.write(0x83); // :method POST
        block.write(0x86); // :scheme http
        literal(block, 4, path);
        literal(block, 1, "x"); // :authority
        literal(block, 31, "application/grpc"); // content-type
        return block.toByteArray();
    }

    private static void literal(ByteArrayOutputStream block, int name, String value) {
        block.write(Math.min(name, 15));
        if (name >= 15) block.write(name - 15);
        block.write(value.length());
        block.writeBytes(value.getBytes(StandardCharsets.US_ASCII));
    }
}
