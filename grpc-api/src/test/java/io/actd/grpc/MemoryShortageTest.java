package io.actd.grpc;

import static io.actd.grpc.TestServer.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.recorded.Certificates;
import io.actd.grpc.transport.ListenEndpoint;
import io.actd.grpc.transport.StatusGate;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** When a flood has used up the memory, calls are rejected, and connections and their streams stay open. */
@Timeout(60)
class MemoryShortageTest {
    private static final String OK = "HTTP/1.1 200";
    private static final String REJECTED = "HTTP/1.1 429";
    private static final String ERROR = "\"message\":\"etcdserver: too many requests\"";
    private static final String KEY = "{\"key\":\"YQ==\"}";
    private static final String LARGE_PUT = "{\"key\":\"YQ==\",\"value\":\"" + "A".repeat(100_000) + "\"}";
    private static final String LARGE_WATCH = "{\"create_request\":{\"key\":\"" + "A".repeat(40_000) + "\"}}";
    private static final String UPGRADE = "GET /v3/watch HTTP/1.1\r\nHost: localhost\r\nConnection: upgrade\r\n"
            + "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";

    private static TestServer server;

    private final List<MemoryBudgets.Reservation> flood = new ArrayList<>();
    private Socket socket;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        socket = new Socket("127.0.0.1", server.port());
        socket.setSoTimeout(30_000);
    }

    @AfterEach
    void disconnect() throws Exception {
        socket.close();
        endFlood();
        for (var budget : List.of(Budget.CONNECTIONS, Budget.REQUESTS, Budget.LONG_LIVED)) {
            await(budget + " is free", () -> pool(budget).usedBytes() == 0);
        }
    }

    @Test
    void grpcPut_isRejectedWithTheErrorOfEtcd() {
        exhaust(Budget.CONNECTIONS);
        var error = TestServer.errorOf(() -> new TestCalls(server).put("k", "v".repeat(100_000)));
        assertEquals("UNKNOWN etcdserver: too many requests", error);
    }

    @Test
    void grpcWatch_getsEventsAndFurtherWatches() throws Exception {
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        var requests = StreamCallsTest.watch(server.channel(), responses);
        requests.onNext(StreamCallsTest.create("watched"));
        assertTrue(responses.next().getCreated());

        exhaust(Budget.CONNECTIONS, Budget.REQUESTS);
        for (int i = 0; i < 50; i++) requests.onNext(StreamCallsTest.create("k".repeat(20_000)));
        for (int i = 0; i < 50; i++) assertTrue(responses.next().getCreated());
        endFlood();

        new TestCalls(server).put("watched", "v");
        assertEquals(1, responses.next().getEventsCount());
        responses.cancel();
    }

    @Test
    void grpcKeepAlives_areAllAnswered() throws Exception {
        new TestCalls(server).grant(600, 7);
        exhaust(Budget.CONNECTIONS, Budget.REQUESTS);
        var responses = new ReceivedResponses<LeaseKeepAliveRequest, LeaseKeepAliveResponse>();
        var requests = LeaseGrpc.newStub(server.channel()).leaseKeepAlive(responses);
        var renewal = LeaseKeepAliveRequest.newBuilder().setID(7).build();
        for (int i = 0; i < 1000; i++) requests.onNext(renewal);
        for (int i = 0; i < 1000; i++) assertEquals(600, responses.next().getTTL());
        responses.cancel();
    }

    @Test
    void jsonPut_isRejectedAndCanBeRepeatedOnItsConnection() throws Exception {
        assertRejectedAndRepeated();
    }

    @Test
    void jsonPutOverTls_isRejectedAndCanBeRepeatedOnItsConnection(@TempDir Path dir) throws Exception {
        try (var certificates = new Certificates(dir)) {
            var address = new InetSocketAddress("127.0.0.1", 0);
            var endpoint = new ListenEndpoint(address, false, certificates.server(false), StatusGate.unrestricted());
            int port = server.api().bind(endpoint, TrafficType.ALL).port();
            socket.close();
            socket = certificates.client("").getSocketFactory().createSocket("127.0.0.1", port);
            assertRejectedAndRepeated();
        }
    }

    private void assertRejectedAndRepeated() throws Exception {
        exhaust(Budget.CONNECTIONS);
        send(post("kv/put", LARGE_PUT));
        assertHas(response(), REJECTED, "Retry-After: 1", ERROR);
        endFlood();
        send(post("kv/put", LARGE_PUT));
        assertHas(response(), OK);
    }

    @Test
    void memoryEndsWithinAChunkedBody_callIsRejectedAndConnectionStaysOpen() throws Exception {
        send("POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n" + chunk(" "));
        await("the handler reads the body", () -> pool(Budget.REQUESTS).usedBytes() > 0);
        exhaust(Budget.CONNECTIONS);
        send(chunk(" ").repeat(1000) + chunk(LARGE_PUT) + chunk(""));
        assertHas(response(), ERROR);
        endFlood();
        send(post("kv/range", KEY));
        assertHas(response(), OK);
    }

    @Test
    void largeHead_isRejectedBeforeItsConnectionCloses() throws Exception {
        exhaust(Budget.CONNECTIONS);
        send("GET /version HTTP/1.1\r\nHost: localhost\r\nCookie: " + "v".repeat(60_000) + "\r\n\r\n");
        assertHas(response(), REJECTED, "Connection: close", ERROR);
    }

    @Test
    void requestsArePipelinedBehindAPut_putStillGetsItsResponse() throws Exception {
        var put = post("kv/put", KEY);
        send(put.substring(0, put.length() - 1));
        await("the put is admitted", () -> pool(Budget.REQUESTS).usedBytes() > 0);
        exhaust(Budget.CONNECTIONS);
        send("}" + put.repeat(3));
        assertHas(response(), OK);
    }

    @Test
    void jsonWatch_isServed() throws Exception {
        exhaust(Budget.CONNECTIONS, Budget.REQUESTS);
        send(post("watch", LARGE_WATCH));
        assertHas(readUntil("\r\n\r\n"), OK);
        assertHas(readUntil("}\n"), "\"created\":true");
    }

    @Test
    void webSocketWatch_isServed() throws Exception {
        exhaust(Budget.CONNECTIONS);
        send(UPGRADE);
        assertHas(readUntil("\r\n\r\n"), "HTTP/1.1 101");
        exhaust(Budget.REQUESTS);
        sendFrame(LARGE_WATCH);
        assertHas(readFrame(), "\"created\":true");
    }

    @Test
    void memoryOfStreamsIsUsedUpToo_webSocketEndsWithAnError() throws Exception {
        send(UPGRADE);
        readUntil("\r\n\r\n");
        exhaust(Budget.CONNECTIONS, Budget.LONG_LIVED);
        sendFrame(LARGE_WATCH);
        assertHas(readFrame(), "etcdserver: too many");
    }

    private static MemoryBudgets.Pool pool(Budget budget) {
        return server.member().memory().of(budget);
    }

    /** Takes so much of these budgets that their reserves are closed too. */
    private void exhaust(Budget... budgets) {
        for (var budget : budgets) {
            flood.add(pool(budget).reserve());
            flood.getLast().resize(3 * pool(budget).limitBytes());
        }
    }

    private void endFlood() {
        flood.forEach(MemoryBudgets.Reservation::close);
    }

    private static void assertHas(String text, String... parts) {
        for (var part : parts) assertTrue(text.contains(part), text);
    }

    private static String post(String path, String body) {
        return "POST /v3/" + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + body.length() + "\r\n\r\n"
                + body;
    }

    private static String chunk(String text) {
        return Integer.toHexString(text.length()) + "\r\n" + text + "\r\n";
    }

    private void send(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
    }

    private String response() throws IOException {
        var head = readUntil("\r\n\r\n");
        return head + read(Integer.parseInt(head.replaceAll("(?s).*Content-Length: (\\d+).*", "$1")));
    }

    private String readUntil(String end) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        var text = new StringBuilder();
        while (text.indexOf(end) < 0) text.append((char) in.readUnsignedByte());
        return text.toString();
    }

    private String read(int length) throws IOException {
        return new String(socket.getInputStream().readNBytes(length), ISO_8859_1);
    }

    /** Sends a text frame of 126 to 65 535 bytes, with a mask of zero. */
    private void sendFrame(String text) throws IOException {
        var out = new DataOutputStream(socket.getOutputStream());
        out.writeShort(0x81fe);
        out.writeShort(text.length());
        out.writeInt(0);
        send(text);
    }

    private String readFrame() throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        int length = in.readUnsignedShort() & 0x7f;
        return read(length < 126 ? length : in.readUnsignedShort());
    }
}
