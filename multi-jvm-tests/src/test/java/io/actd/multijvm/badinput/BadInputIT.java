package io.actd.multijvm.badinput;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.JavaOptions;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.BytesMethod;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.client.WatchStreamClient;
import io.actd.multijvm.cluster.ScrapedMetrics;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.testkit.TestSize;
import io.actd.testkit.check.KeyRange;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Clients that violate the protocol get a clear error or no response. Other clients are unaffected, and memory stays
 * bounded.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux reports the resident memory")
@Tag("slow")
class BadInputIT {
    private static final long MAX_GROWTH_BYTES = 768L << 20;
    private static final String PUT = "/etcdserverpb.KV/Put";
    private static final String PARTIAL_REQUESTS = "actd_memory_held_bytes{holder=\"requests\"}";
    private static final String CONNECTIONS = "actd_memory_held_bytes{holder=\"connections\"}";

    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static ServerProcess server;
    private static long memoryAtStart;

    /** The memory of the request that reads the metric. */
    private static double scrapeBytes;

    @BeforeAll
    static void startServer() {
        // With a small heap, a leak soon exhausts the memory and terminates the process.
        ServerConfig config =
                SERVERS.configure(ServerUnderTest.underTest()).withEnvironment(JavaOptions.environment("-Xmx512m"));
        server = SERVERS.launch(config).awaitReady();
        memoryAtStart = memory();
        if (ServerUnderTest.underTest() == ServerUnderTest.ACTD) scrapeBytes = metric(PARTIAL_REQUESTS);
    }

    @AfterEach
    void assertNormalClientIsServed() {
        try (EtcdClient client = server.connect()) {
            long revision = client.put("polite", "please").getHeader().getRevision();
            assertEquals(revision, client.get("polite").getKvs(0).getModRevision());
        }
        assertTrue(server.isAlive());
        long growth = memory() - memoryAtStart;
        assertTrue(growth < MAX_GROWTH_BYTES, "resident memory has grown by " + (growth >> 20) + " MiB");
    }

    // errors.md §1
    @Test
    void unknownMethodsAndServices_areUnimplemented() {
        assertEquals(Status.Code.UNIMPLEMENTED, codeOf("etcdserverpb.KV/NoSuchMethod", new byte[0]));
        assertEquals(Status.Code.UNIMPLEMENTED, codeOf("no.such.Service/Method", new byte[0]));
    }

    @Test
    void garbageInsteadOfProtobuf_isAnError() {
        byte[] truncatedField = {0x0a, 0x7f};
        byte[] wrongWireType = {0x0f, 0x01, 0x02};
        for (String method : List.of(
                "etcdserverpb.KV/Put",
                "etcdserverpb.KV/Range",
                "etcdserverpb.KV/Txn",
                "etcdserverpb.Lease/LeaseGrant",
                "etcdserverpb.Watch/Watch",
                "etcdserverpb.Lease/LeaseKeepAlive",
                "etcdserverpb.Maintenance/Status")) {
            assertEquals(Status.Code.INTERNAL, codeOf(method, truncatedField), method);
            assertEquals(Status.Code.INTERNAL, codeOf(method, wrongWireType), method);
        }
    }

    @Test
    void randomBytes_neverHarm() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < TestSize.of(100, 500); i++) {
            byte[] bytes = new byte[random.nextInt(60)];
            random.nextBytes(bytes);
            codeOf("etcdserverpb.KV/Txn", bytes);
            codeOf("etcdserverpb.KV/Range", bytes);
        }
    }

    // spec requests.md: requests of more than 2 MiB
    @Test
    void tooLargeMessages_areRejected() {
        byte[] large = new byte[3 << 20];
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, codeOf("etcdserverpb.KV/Put", large));
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, codeOf("etcdserverpb.Watch/Watch", large));
    }

    // spec K-4, RG-4, C-1
    @Test
    void emptyKeysAndNegativeNumbers_areRejectedOrHarmless() {
        try (EtcdClient client = server.connect()) {
            assertEquals(
                    "INVALID_ARGUMENT: etcdserver: key is not provided",
                    assertThrows(StatusRuntimeException.class, () -> client.put("", "v"))
                            .getMessage());
            assertThrows(StatusRuntimeException.class, () -> client.compact(-1));
            client.put("k", "v");
            RangeRequest negative = RangeRequest.newBuilder()
                    .setKey(EtcdClient.bytes("k"))
                    .setRevision(-5)
                    .setLimit(-7)
                    .setMinModRevision(-1)
                    .build();
            assertEquals(1, client.call(KVGrpc.getRangeMethod(), negative).getCount());
        }
    }

    @Test
    void brokenGrpcFrames_failOnlyTheirCalls() {
        byte[] put = {0x0a, 0x01, 'k'};
        int stream = 1;
        try (RawHttp2 client = RawHttp2.connect(server.endpoint()).sendPreface()) {
            for (byte[] frame : List.of(
                    RawHttp2.grpcFrame(0, 0x7fff_ffff, put),
                    RawHttp2.grpcFrame(0, -1, put),
                    RawHttp2.grpcFrame(0, 50, put),
                    RawHttp2.grpcFrame(1, put.length, put),
                    RawHttp2.grpcFrame(77, put.length, put),
                    new byte[] {0, 0},
                    new byte[0])) {
                client.call(stream, PUT, "application/grpc").frame(RawHttp2.DATA, RawHttp2.END_STREAM, stream, frame);
                assertFalse(client.receivesMessage(stream));
                stream += 2;
            }
            assertServed(client, stream);
        }
    }

    private static void assertServed(RawHttp2 client, int stream) {
        byte[] put = RawHttp2.grpcFrame(0, 3, new byte[] {0x0a, 0x01, 'k'});
        client.call(stream, PUT, "application/grpc").frame(RawHttp2.DATA, RawHttp2.END_STREAM, stream, put);
        assertTrue(client.receivesMessage(stream));
    }

    @ParameterizedTest
    @MethodSource("io.actd.multijvm.badinput.MalformedCalls#all")
    void malformedCall_doesNotAffectOtherStreams(MalformedCalls.MalformedCall malformed) {
        MalformedCalls.assertOtherStreamsAreServed(server, malformed);
    }

    @Test
    void wrongContentType_isNotServed() {
        try (RawHttp2 client = RawHttp2.connect(server.endpoint())) {
            byte[] request = PutRequest.newBuilder()
                    .setKey(EtcdClient.bytes("k-of-wrong-type"))
                    .build()
                    .toByteArray();
            byte[] put = RawHttp2.grpcFrame(0, request.length, request);
            client.sendPreface().call(1, PUT, "text/plain").frame(RawHttp2.DATA, RawHttp2.END_STREAM, 1, put);
            assertTrue(client.read().length() > 0, "no response");
        }
        try (EtcdClient client = server.connect()) {
            assertEquals(0, client.get("k-of-wrong-type").getCount());
        }
    }

    @Test
    void brokenHttp2_leavesServerUsable() {
        byte[] zeros = new byte[100];
        byte[] ones = new byte[100];
        Arrays.fill(ones, (byte) 0xff);
        for (byte[] junk : List.of(zeros, ones, "GET / HTTP/9.9\r\n\r\n".getBytes(StandardCharsets.US_ASCII))) {
            try (RawHttp2 client = RawHttp2.connect(server.endpoint())) {
                client.send(junk);
            }
            try (RawHttp2 client = RawHttp2.connect(server.endpoint())) {
                client.sendPreface().send(junk);
            }
            try (RawHttp2 client = RawHttp2.connect(server.endpoint())) {
                client.sendPreface().frame(RawHttp2.HEADERS, RawHttp2.END_HEADERS, 1, junk);
            }
            try (RawHttp2 client = RawHttp2.connect(server.endpoint())) {
                client.sendPreface().frame(RawHttp2.DATA, 0, 99, junk); // a stream that was never opened
            }
        }
    }

    @Test
    void connectionResetsAmidRequests_areForgotten() {
        Assumptions.assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no memory budgets");
        int calls = 200;
        int sentBytes = 10_000;
        Await.until("earlier requests are released", () -> metric(PARTIAL_REQUESTS) <= scrapeBytes);
        double descriptors = metric("process_open_fds");
        double connectionBytes = metric(CONNECTIONS);
        List<RawHttp2> clients = new ArrayList<>();
        try {
            for (int i = 0; i < calls; i++) {
                clients.add(RawHttp2.connect(server.endpoint())
                        .sendPreface()
                        .call(1, i % 2 == 0 ? PUT : "/etcdserverpb.Watch/Watch", "application/grpc")
                        .frame(RawHttp2.DATA, 0, 1, RawHttp2.grpcFrame(0, sentBytes + 1, new byte[sentBytes])));
            }
            Await.until("the requests are held", () -> metric(PARTIAL_REQUESTS) >= calls * sentBytes);
        } finally {
            clients.forEach(RawHttp2::reset);
        }

        Await.until("the requests are released", () -> metric(PARTIAL_REQUESTS) <= scrapeBytes);
        Await.until("the connections are released", () -> metric(CONNECTIONS) <= connectionBytes);
        Await.until("the watch streams are closed", () -> metric("etcd_debugging_mvcc_watch_stream_total") == 0);
        // The member may have opened a few files meanwhile.
        Await.until("the sockets are closed", () -> metric("process_open_fds") < descriptors + 10);
    }

    // CVE-2023-44487: requests that are cancelled at once
    @Test
    void burstOfCancelledCalls_leavesThisAndOtherConnectionsUsable() {
        try (RawHttp2 abusive = RawHttp2.connect(server.endpoint());
                EtcdClient normal = server.connect()) {
            abusive.sendPreface();
            for (int stream = 1; stream < 4_000; stream += 2) {
                abusive.call(stream, "/etcdserverpb.Watch/Watch", "application/grpc")
                        .frame(RawHttp2.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
            }
            normal.put("during", "rapid reset");
            assertServed(abusive, 4_001);
        }
    }

    @Tag("slow")
    @Test
    void manyIdleConnections_leaveServerUsable() {
        List<RawHttp2> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 500; i++) {
                idle.add(RawHttp2.connect(server.endpoint()).sendPreface());
            }
            assertNormalClientIsServed();
        } finally {
            idle.forEach(RawHttp2::close);
        }
    }

    // track record W11
    @Tag("slow")
    @Test
    void thousandsOfWatches_openedAndCancelled() {
        try (EtcdClient client = server.connect();
                WatchStreamClient watch = client.watch()) {
            WatchCreateRequest create = WatchCreateRequest.newBuilder()
                    .setKey(EtcdClient.bytes("w"))
                    .setRangeEnd(EtcdClient.bytes("x"))
                    .build();
            for (int batch = 0; batch < TestSize.of(20, 100); batch++) {
                int before = watch.stream().count();
                for (int i = 0; i < 100; i++) watch.create(create);
                int created = before + 100;
                Await.until("100 created", () -> watch.stream().count() == created);
                watch.stream()
                        .responses()
                        .subList(before, created)
                        .forEach(response -> watch.cancel(response.getWatchId()));
                Await.until("100 cancelled", () -> watch.stream().count() == created + 100);
            }
            client.put("w", "nobody watches");
            for (int i = 0; i < TestSize.of(200, 1_000); i++) {
                try (WatchStreamClient stream = client.watch()) {
                    stream.create(create);
                }
            }
        }
    }

    // track record W12, spec W-32
    @Tag("slow")
    @Test
    void thousandWatchersThatDoNotRead_doNotBlockOthers() {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd 3.4 keeps the healthy watcher waiting");
        int values = 500;
        List<RawHttp2> nonReaders = new ArrayList<>();
        try (EtcdClient writer = server.connect();
                EtcdClient reader = server.connect();
                WatchStreamClient healthy = reader.watch()) {
            healthy.createForAll(0);
            healthy.stream().await(0);
            for (int i = 0; i < 10; i++) nonReaders.add(hundredWatches());
            String value = "v".repeat(10_000);
            for (int i = 0; i < values; i++) writer.put("unread/" + i % 10, value);
            Await.until("healthy watcher has all", () -> healthy.events(0).size() >= values);
            assertNormalClientIsServed();
        } finally {
            nonReaders.forEach(RawHttp2::close);
        }
    }

    /** A connection with a hundred watches of all keys. The test never reads from it. */
    private static RawHttp2 hundredWatches() {
        byte[] create = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setRangeEnd(KeyRange.ZERO))
                .build()
                .toByteArray();
        RawHttp2 connection = RawHttp2.connect(server.endpoint()).sendPreface();
        for (int i = 0; i < 100; i++) {
            int stream = 2 * i + 1;
            connection
                    .call(stream, "/etcdserverpb.Watch/Watch", "application/grpc")
                    .frame(RawHttp2.DATA, 0, stream, RawHttp2.grpcFrame(0, create.length, create));
        }
        return connection;
    }

    private static Status.Code codeOf(String method, byte[] request) {
        try (EtcdClient client = server.connect()) {
            client.call(BytesMethod.unary(method), request);
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    private static long memory() {
        return (long) metric("process_resident_memory_bytes");
    }

    private static double metric(String name) {
        return ScrapedMetrics.await(server).value(name).orElseThrow(() -> new AssertionError("no " + name));
    }
}
