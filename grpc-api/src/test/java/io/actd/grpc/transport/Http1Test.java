package io.actd.grpc.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.persistence.environment.MemoryBudgets;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HTTP/1 over a bare socket. */
@Timeout(60)
class Http1Test {
    private static final String KEY = "{\"key\":\"YQ==\"}";
    private static final String PUT = post("kv/put", KEY, "");
    private static final String OK = "HTTP/1.1 200 OK";

    private static TestServer server;

    private Socket socket;
    private BufferedReader in;
    private long revisionBefore;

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
        socket.setTcpNoDelay(true);
        in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
        revisionBefore = server.member().state().store().revision();
    }

    @AfterEach
    void disconnect() throws IOException {
        socket.close();
    }

    private long writes() {
        return server.member().state().store().revision() - revisionBefore;
    }

    private static String post(String path, String body, String headers) {
        return "POST /v3/" + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length() + "\r\n" + headers
                + "\r\n" + body;
    }

    private void send(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Returns the header lines without the date's value, and the body if it has a Content-Length. */
    private List<String> response() throws IOException {
        var lines = new ArrayList<String>();
        int length = 0;
        for (var line = in.readLine(); !line.isEmpty(); line = in.readLine()) {
            lines.add(line.replaceAll("^Date: .* GMT", "Date"));
            if (line.startsWith("Content-Length: ")) length = Integer.parseInt(line.split(" ")[1]);
        }
        var body = new StringBuilder();
        while (body.length() < length) body.append((char) in.read());
        lines.add(body.toString());
        return lines;
    }

    private List<String> sendRequest(String request) throws IOException {
        send(request);
        return response();
    }

    @Test
    void errorResponse_doesNotAffectLaterResponses() throws IOException {
        sendRequest(PUT);
        var before = sendRequest(post("kv/range", KEY, ""));
        assertEquals(OK, before.getFirst());
        assertEquals(OK, sendRequest(post("maintenance/status", "{}", "")).getFirst());
        assertEquals(before, sendRequest(post("kv/range", KEY, "")));
        assertEquals(
                "HTTP/1.1 400 Bad Request",
                sendRequest(post("kv/range", "{}", "")).getFirst());
        assertEquals(before, sendRequest(post("kv/range", KEY, "")));
    }

    @Test
    void writeWithAStreamedResponse_isAppliedOnce() throws IOException {
        assertTrue(sendRequest(post("kv/put", KEY, "TE: trailers\r\n")).contains("Transfer-Encoding: chunked"));
        assertEquals(1, writes());
    }

    @Test
    void errorAsTheFirstResponse_leavesTheConnectionUsable() throws IOException {
        assertEquals(
                "HTTP/1.1 400 Bad Request",
                sendRequest(post("kv/put", "{}", "")).getFirst());
        assertEquals(OK, sendRequest(PUT).getFirst());
        assertEquals(1, writes());
    }

    @Test
    @Tag("slow")
    void clientReadsLate_getsEveryResponseIntact() throws IOException {
        sendRequest(post("kv/put", "{\"key\":\"YQ==\",\"value\":\"" + "A".repeat(15_000) + "\"}", ""));
        var range = post("kv/range", KEY, "");
        var response = sendRequest(range);
        int moreThanTheSocketHolds = 400;
        for (int i = 0; i < moreThanTheSocketHolds; i++) {
            send(range);
            new TestCalls(server).get("b"); // gives the server time to respond
        }
        for (int i = 0; i < moreThanTheSocketHolds; i++) assertEquals(response, response());
    }

    @Test
    void changedHeader_isSeen() throws IOException {
        assertEquals(
                OK, sendRequest(post("kv/put", KEY, "Grpc-Timeout: 9M\r\n")).getFirst());
        assertTrue(sendRequest(post("kv/put", KEY, "Grpc-Timeout: 9X\r\n"))
                .getLast()
                .contains("invalid grpc-timeout"));
    }

    @Test
    void pipelinedRequests_areServedInOrder() throws IOException {
        for (int i = 0; i < 50; i++) send(PUT);
        for (int i = 1; i <= 50; i++) {
            assertTrue(response().getLast().contains("\"revision\":\"" + (revisionBefore + i) + "\""));
        }
    }

    @Test
    void requestSplitAtAnyByte_isServed() throws IOException {
        for (int split = PUT.length() - 1; split > 0; split--) {
            send(PUT.substring(0, split));
            new TestCalls(server).get("a"); // meanwhile the server reads the first piece
            assertEquals(OK, sendRequest(PUT.substring(split)).getFirst());
        }
        assertEquals(PUT.length() - 1, writes());
    }

    @Test
    void slowBody_countsAsHeldMemoryAndIsServed() throws Exception {
        send(PUT.substring(0, PUT.length() - 1));
        TestServer.await(
                "counted",
                () -> server.member().memory().of(MemoryBudgets.Budget.REQUESTS).usedBytes() > 0);
        assertEquals(OK, sendRequest("}").getFirst());
    }

    @Test
    void connectionCloseHeader_closesTheConnection() throws IOException {
        assertEquals(
                OK, sendRequest(post("kv/put", KEY, "Connection: close\r\n")).getFirst());
        assertEquals(-1, in.read());
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: 1", "Transfer-Encoding: chunked", "Host: b"})
    void contradictingHeaders_areRejected(String header) throws IOException {
        assertEquals(
                "HTTP/1.1 400 Bad Request",
                sendRequest(post("kv/put", KEY, header + "\r\n")).getFirst());
        assertEquals(0, writes());
    }

    @Test
    void lockWaiterDisconnects_itsKeyIsDeleted() throws Exception { // spec LK-8
        var lock = post("lock/lock", "{\"name\":\"bA==\"}", "");
        sendRequest(lock);
        send(lock);
        TestServer.await("the caller is queued", () -> writes() == 2);
        socket.close();
        TestServer.await("the key is deleted", () -> writes() == 3);
    }

    @Test
    void http10WithoutHost_isServed() throws IOException {
        assertEquals(
                OK,
                sendRequest("OPTIONS / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
                        .getFirst());
        assertEquals(OK, sendRequest("GET /health HTTP/1.0\r\n\r\n").getFirst());
        assertEquals(-1, in.read());
    }

    @Test
    void clientClosesItsSideAfterARead_getsTheResponse() throws IOException {
        var range = "{\"key\":\"aGFsZg==\"}";
        send("POST /v3/kv/range HTTP/1.0\r\nContent-Length: " + range.length() + "\r\n\r\n" + range);
        socket.shutdownOutput();
        var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        assertTrue(response.contains("revision"), response);
    }

    @Test
    void clientClosesItsSideWhileItsWorkIsQueued_getsTheResponse() throws IOException {
        send("POST /v3/maintenance/hash HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}");
        socket.shutdownOutput();
        var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        assertTrue(response.contains("revision"), response);
    }

    @Test
    void incompleteHeadOfShortFields_countsTheirObjects() throws Exception {
        send("GET / HTTP/1.1\r\n" + "a:b\r\n".repeat(1000));
        var memory = server.member().memory().of(MemoryBudgets.Budget.CONNECTIONS);
        TestServer.await("memory", () -> memory.usedBytes() > 100_000);
    }

    @Test
    void http11WithoutHost_isRejected() throws IOException {
        assertEquals(
                "HTTP/1.1 400 Bad Request",
                sendRequest("GET /health HTTP/1.1\r\n\r\n").getFirst());
    }

    @Test
    void clientExpectsContinue_getsIt() throws IOException {
        var request = post("kv/put", KEY, "Expect: 100-continue\r\n");
        assertEquals(
                "HTTP/1.1 100 Continue", sendRequest(request.replace(KEY, "")).getFirst());
        assertEquals(OK, sendRequest(KEY).getFirst());
    }

    @Test
    void headRequest_getsNoBody() throws IOException {
        send("HEAD /metrics HTTP/1.1\r\nHost: a\r\n\r\n");
        while (!in.readLine().isEmpty()) {}
        assertEquals(OK, sendRequest(PUT).getFirst());
    }

    @Test
    void incompleteHeader_countsAsHeldMemory() throws Exception {
        var memory = server.member().memory().of(MemoryBudgets.Budget.CONNECTIONS);
        send("GET / HTTP/1.1\r\nX: " + "v".repeat(50_000));
        TestServer.await("counted", () -> memory.usedBytes() > 50_000);
        socket.close();
        TestServer.await("freed", () -> memory.usedBytes() == 0);
    }

    @Test
    void webSocketWithIncompleteJson_countsAsHeldMemory() throws Exception {
        var memory = server.member().memory().of(MemoryBudgets.Budget.REQUESTS);
        try (var client = HttpClient.newHttpClient()) {
            var uri = URI.create("ws://127.0.0.1:" + server.port() + "/v3/watch");
            var webSocket = client.newWebSocketBuilder()
                    .buildAsync(uri, new WebSocket.Listener() {})
                    .get();
            try {
                webSocket
                        .sendText("{\"create_request\":{\"key\":\"" + "A".repeat(1 << 20), true)
                        .get();
                TestServer.await("counted", () -> memory.usedBytes() > 1 << 20);
            } finally {
                webSocket.abort();
            }
        }
        TestServer.await("freed", () -> memory.usedBytes() == 0);
    }
}
