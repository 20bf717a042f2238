package io.actd.grpc;

import static io.actd.grpc.TestServer.await;
import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.config.ApiExtensions;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.Caller;
import io.actd.requests.RpcMethod;
import io.actd.requests.scheduler.Client;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.testkit.TestSize;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.lang.ref.WeakReference;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that need more memory than a member has wait for it. */
@Timeout(300)
class BurstTest {
    private static final ByteString VALUE = bytes("v".repeat(200_000));
    private static final PutRequest PUT =
            PutRequest.newBuilder().setKey(bytes("k")).setValue(VALUE).build();
    private static final RangeRequest GET =
            RangeRequest.newBuilder().setKey(bytes("k")).build();

    private MemoryBudgets memory = MemoryBudgets.ofHeap(128 << 20).withLimit(Budget.REPLIES, 4 << 20);
    private final List<ManagedChannel> channels = new ArrayList<>();

    private record Timing(long queueNanos, long totalNanos) {}

    private final Queue<Timing> timings = new ConcurrentLinkedQueue<>();
    private final LongAdder rejections = new LongAdder();
    private volatile long serviceNanos;
    private TestServer server;
    private TestCalls calls;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        var options = new TestServer.Options();
        options.environment = TestServer.environment(Clock.system(), memory);
        options.metrics = new ApiMetrics() {
            @Override
            public void recordRejection(Operation.Priority priority) {
                rejections.increment();
            }
        };
        var timer = new CallListener() {
            @Override
            public Observer onBegin(RpcMethod<?> method, CallContext call) {
                LockSupport.parkNanos(serviceNanos);
                return status -> timings.add(
                        new Timing(call.nanosIn(CallContext.Phase.QUEUE), System.nanoTime() - call.startNanos()));
            }
        };
        options.api.extensions = new ApiExtensions(ApiExtensions.NONE.methods(), List.of(timer), List.of());
        server = TestServer.start(dir, options);
        calls = new TestCalls(server);
    }

    @AfterEach
    void stop() throws Exception {
        channels.forEach(ManagedChannel::shutdownNow);
        try {
            for (var budget : List.of(Budget.CONNECTIONS, Budget.REQUESTS, Budget.REPLIES)) {
                await(budget + " is free", () -> used(budget) == 0);
            }
        } finally {
            server.close();
        }
    }

    private long used(Budget budget) {
        return memory.of(budget).usedBytes();
    }

    private MemoryBudgets.Reservation exhaust(Budget budget) {
        var held = memory.of(budget).reserve();
        held.resize(2 * held.limitBytes());
        return held;
    }

    /** Each future has the size of the responses. The client does not repeat refused streams. */
    private List<CompletableFuture<Integer>> send(int count, int connections, String method, Message request) {
        while (channels.size() < connections) {
            channels.add(NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                    .usePlaintext()
                    .disableRetry()
                    .build());
        }
        return IntStream.range(0, count)
                .mapToObj(i -> send(channels.get(i % connections), method, request))
                .toList();
    }

    private static CompletableFuture<Integer> send(ManagedChannel channel, String method, Message request) {
        return send(channel, method, request, new Metadata());
    }

    private static CompletableFuture<Integer> send(
            ManagedChannel channel, String method, Message request, Metadata headers) {
        var size = new CompletableFuture<Integer>();
        var call = channel.newCall(
                TestServer.unary("etcdserverpb.KV/" + method, request, StatusRequest.getDefaultInstance()),
                CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    private int bytes;

                    @Override
                    public void onMessage(StatusRequest unknownFields) {
                        bytes += unknownFields.getSerializedSize();
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (status.isOk()) size.complete(bytes);
                        else size.completeExceptionally(status.asException());
                    }
                },
                headers);
        call.request(Integer.MAX_VALUE);
        call.sendMessage(request);
        call.halfClose();
        return size;
    }

    private static void assertAllServed(List<CompletableFuture<Integer>> responses, int minBytes) throws Exception {
        for (var response : responses) assertTrue(response.get() > minBytes);
    }

    /** The budget for requests is 11.5 MiB. */
    static List<Arguments> puts() {
        return List.of(
                Arguments.of(TestSize.of(250, 600), 1, 100_000),
                Arguments.of(TestSize.of(120, 200), 40, 200_000),
                Arguments.of(10_000, 1, 256),
                Arguments.of(TestSize.of(2000, 3000), 3, 8000));
    }

    @ParameterizedTest
    @MethodSource("puts")
    @Tag("slow")
    void puts_areAllServed(int count, int connections, int valueBytes) throws Exception {
        assertAllServed(
                send(
                        count,
                        connections,
                        "Put",
                        PUT.toBuilder().setValue(VALUE.substring(0, valueBytes)).build()),
                0);
        assertEquals(count, calls.get("k").getKvs(0).getVersion());
    }

    /**
     * The event loop would need 20 s for these requests. Its own queue holds less than a second of them, and the socket
     * the rest.
     */
    @Test
    @Tag("slow")
    void backlogInTheSocket_lateRequestsAreRejected() throws Exception {
        assertAllServed(send(1, 1, "Range", GET), 0);
        serviceNanos = 2_000_000;
        var responses = new ArrayList<CompletableFuture<String>>();
        for (int i = 0; i < 10_000; i++) {
            // With a deadline in its options, the client would cancel the call itself.
            var headers = new Metadata();
            headers.put(Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER), "4S");
            responses.add(send(channels.getFirst(), "Range", GET, headers)
                    .handle((size, failure) -> failure == null
                            ? "OK"
                            : Status.fromThrowable(failure).getDescription()));
        }
        var outcomes = responses.stream().map(CompletableFuture::join).toList();
        assertEquals("OK", outcomes.getFirst());
        long rejected = outcomes.stream()
                .filter(EtcdError.TOO_MANY_REQUESTS.text()::equals)
                .count();
        assertTrue(rejected > 0);
        assertEquals(rejected, rejections.sum());
        assertEquals(1 + outcomes.size() - rejected, timings.size(), "a rejected request starts no call");
    }

    /** grpc-java sends the headers of a burst before its bodies. */
    @Test
    @Tag("slow")
    void moreHeadersThanFitInMemory_waitInTheClient() throws Exception {
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                .usePlaintext()
                .disableRetry()
                .build();
        channels.add(channel);
        assertAllServed(send(1, 1, "Range", GET), 0);
        var method = TestServer.method(
                MethodDescriptor.MethodType.CLIENT_STREAMING,
                "etcdserverpb.KV/Range",
                GET,
                RangeResponse.getDefaultInstance());
        var statuses = new LinkedBlockingQueue<Status>();
        var open = IntStream.range(0, 10_000)
                .mapToObj(i -> channel.newCall(method, CallOptions.DEFAULT))
                .toList();
        for (var call : open) {
            call.start(
                    new ClientCall.Listener<>() {

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            statuses.add(status);
                        }
                    },
                    new Metadata());
        }
        for (var call : open) {
            call.request(1);
            call.sendMessage(GET);
            call.halfClose();
        }
        for (var call : open) assertEquals(Status.Code.OK, statuses.take().getCode());
    }

    @Test
    @Tag("slow")
    void putsWithTheWindowOfALargeHeap_areAllServed(@TempDir Path dir) throws Exception {
        server.close();
        memory = memory.withLimit(Budget.CONNECTIONS, 256 << 20);
        server = TestServer.start(dir, memory);
        assertAllServed(
                send(
                        150,
                        2,
                        "Put",
                        PUT.toBuilder().setValue(VALUE.concat(VALUE)).build()),
                0);
    }

    /** Each burst needs at least three times the budget for responses. */
    static List<Arguments> reads() {
        return List.of(
                Arguments.of("Range", TestSize.of(70, 200), 1, 200_000),
                Arguments.of("Range", TestSize.of(700, 2000), 1, 20_000),
                Arguments.of("Range", TestSize.of(15, 60), 5, 200_000),
                Arguments.of("RangeStream", TestSize.of(15, 60), 5, 200_000));
    }

    @ParameterizedTest
    @MethodSource("reads")
    @Tag("slow")
    void reads_areAllServed(String method, int count, int keys, int valueBytes) throws Exception {
        for (int i = 0; i < keys; i++) calls.put("k".repeat(i + 1), "v".repeat(valueBytes));
        var read = keys == 1 ? GET : GET.toBuilder().setRangeEnd(bytes("l")).build();
        assertAllServed(send(count, 2, method, read), keys * valueBytes);
    }

    @Test
    void noMemoryForBodies_largePutsWaitAndOtherCallsOfTheConnectionGoOn() throws Exception {
        List<CompletableFuture<Integer>> puts;
        try (var full = memory.of(Budget.REQUESTS).reserve()) {
            full.resize(full.limitBytes()); // the reserve suffices for small requests
            puts = send(40, 1, "Put", PUT);
            await("they wait", () -> used(Budget.CONNECTIONS) > 40 << 10);
            assertAllServed(send(1, 1, "Range", GET), 0);
            assertFalse(puts.stream().anyMatch(Future::isDone));
        }
        assertAllServed(puts, 0);
        assertEquals(VALUE, calls.get("k").getKvs(0).getValue());
    }

    @ParameterizedTest
    @ValueSource(ints = {1000, 200_000})
    void clientGoesWhileItsPutsWait_theyAreDropped(int valueBytes) throws Exception {
        try (var full = exhaust(Budget.REQUESTS)) {
            send(
                    3,
                    1,
                    "Put",
                    PUT.toBuilder().setValue(VALUE.substring(0, valueBytes)).build());
            await("they wait", () -> used(Budget.CONNECTIONS) > 2500);
            channels.getFirst().shutdownNow();
            await("they are dropped", () -> used(Budget.CONNECTIONS) == 0);
        }
        assertEquals(2, calls.put("other", "v").getHeader().getRevision());
    }

    @Test
    void noMemoryForResponses_readsAndWritesWait() throws Exception {
        calls.put(PUT);
        var responses = new ArrayList<CompletableFuture<Integer>>();
        try (var full = exhaust(Budget.REPLIES)) {
            responses.addAll(send(2, 1, "Range", GET));
            responses.addAll(send(2, 1, "Put", PUT.toBuilder().setPrevKv(true).build()));
            await("they wait", () -> server.processor().scheduler().waiting(Priority.NORMAL) == 4);
        }
        assertAllServed(responses, VALUE.size());
    }

    @Test
    @Tag("slow")
    void txnsWithManyOperations_areAllServed() throws Exception {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < 128; i++) {
            var key = bytes("key/" + i);
            txn.addCompare(Compare.newBuilder().setKey(key))
                    .addSuccess(RequestOp.newBuilder()
                            .setRequestDeleteRange(
                                    DeleteRangeRequest.newBuilder().setKey(key)))
                    .addFailure(RequestOp.newBuilder()
                            .setRequestRange(RangeRequest.newBuilder().setKey(key)));
        }
        List<CompletableFuture<Integer>> txns;
        try (var full = memory.of(Budget.REQUESTS).reserve()) {
            full.resize(full.limitBytes()); // the reserve suffices for a put of this size
            txns = send(20, 1, "Txn", txn.build());
            await(
                    "they wait",
                    () -> txns.getFirst().isDone()
                            || used(Budget.CONNECTIONS) > 20L * txn.build().getSerializedSize());
        }
        assertAllServed(txns, 0);
    }

    @Test
    void putOverHttp1_waitsUntilItsDeadline() throws Exception {
        var json = "{\"key\":\"aw==\",\"value\":\"%s\"}".formatted("AAAA".repeat(20_000));
        var put = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/kv/put"))
                .POST(HttpRequest.BodyPublishers.ofString(json));
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            Future<HttpResponse<String>> patient;
            try (var full = exhaust(Budget.REQUESTS)) {
                patient = http.sendAsync(put.build(), HttpResponse.BodyHandlers.ofString());
                var late = http.send(put.header("grpc-timeout", "1m").build(), HttpResponse.BodyHandlers.ofString());
                assertTrue(late.body().contains("too many requests"), late.body());
                assertTrue(late.headers().firstValue("Retry-After").isPresent());
            }
            assertEquals(200, patient.get().statusCode());
        }
        assertEquals(1, calls.get("k").getKvs(0).getVersion());
        assertEquals(1, rejections.sum());
    }

    @Test
    void waitInTheTransport_countsAsQueueTime() throws Exception {
        List<CompletableFuture<Integer>> gets;
        try (var full = exhaust(Budget.REQUESTS)) {
            gets = send(
                    2,
                    1,
                    "Range",
                    GET.toBuilder().setKey(VALUE.substring(0, 5000)).build());
            await("they wait", () -> used(Budget.CONNECTIONS) > 10_000);
        }
        assertAllServed(gets, 0);
        await("they have ended", () -> timings.size() == 2);
        assertTrue(timings.stream().anyMatch(get -> get.queueNanos() > 0));
        for (var get : timings) assertTrue(get.queueNanos() <= get.totalNanos(), get::toString);
    }

    @Test
    void admittedCall_isChargedOnce() {
        var admitted = server.processor()
                .memory()
                .forConnection()
                .forClient(new Client(Client.Kind.CERTIFICATE, "proxy"), false);
        var open = new CompletableFuture<Done>();
        var lifetime = new Caller.Lifetime(open, open, open, type -> {});
        var reservation = admitted.of(Budget.REQUESTS).reserve();
        reservation.resize(2000);
        lifetime.admitted().set(reservation);
        var caller = Caller.of(new Caller.Origin(null, admitted, lifetime), new Caller.Credentials.Presented(null));
        calls.put(PUT);
        try (var full = exhaust(Budget.REPLIES)) {
            server.processor().serve(RpcMethods.RANGE, GET, caller, body -> {
                body.close();
                return body;
            });
            lifetime.releaseAdmitted();
            assertEquals(2000, admitted.of(Budget.REQUESTS).usedBytes());
            assertEquals(2000, used(Budget.REQUESTS));
        }
    }

    @Test
    @Tag("slow")
    void jsonOfAWaitingCall_isNotRetained() throws Exception {
        calls.put(PUT);
        var json = "{\"key\":\"aw==\"}".getBytes(StandardCharsets.US_ASCII);
        var retained = new WeakReference<>(json);
        CompletionStage<org.apache.pekko.http.javadsl.model.HttpResponse> response;
        try (var full = exhaust(Budget.REPLIES)) {
            response = server.api()
                    .httpHandler(TrafficType.ALL)
                    .apply(org.apache.pekko.http.javadsl.model.HttpRequest.POST("http://a/v3/kv/range")
                            .withEntity(org.apache.pekko.util.ByteString.fromArrayUnsafe(json)));
            json = null;
            await("it waits", () -> server.processor().scheduler().waiting(Priority.NORMAL) == 1);
            System.gc();
            assertTrue(retained.refersTo(null));
        }
        response.toCompletableFuture()
                .get()
                .getAttribute(Exchanges.RELEASE)
                .orElseThrow()
                .run();
    }

    @Test
    @Tag("slow")
    void userWithStalledUploadsOnManyConnections_doesNotDelayAnotherUserAtItsAddress() throws Exception {
        var auth = AuthGrpc.newBlockingStub(server.channel());
        for (var user : List.of("root", "greedy")) {
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName(user)
                    .setPassword("p")
                    .build());
        }
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        var login = AuthenticateRequest.newBuilder().setPassword("p");
        var greedy = auth.authenticate(login.setName("greedy").build()).getToken();
        var root = auth.authenticate(login.setName("root").build()).getToken();
        var head = "POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nAuthorization: %s\r\nContent-Length: 150000\r\n\r\n"
                .formatted(greedy);
        var sockets = new ArrayList<Socket>();
        try {
            for (int i = 0; i < 100; i++) {
                sockets.add(new Socket("127.0.0.1", server.port()));
                sockets.getLast().getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
            }
            long share = memory.of(Budget.REQUESTS).limitBytes() / 8 * 7;
            await("its share is used up", () -> used(Budget.REQUESTS) > share - 200_000);
            server.callWith("token", root, "etcdserverpb.KV/Put", PUT, PutResponse.getDefaultInstance());
            assertTrue(used(Budget.REQUESTS) <= share);
        } finally {
            for (var socket : sockets) socket.close();
        }
    }
}
