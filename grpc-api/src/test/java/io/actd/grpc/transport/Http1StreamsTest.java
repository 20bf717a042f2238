package io.actd.grpc.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.persistence.environment.MemoryBudgets;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.CharBuffer;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** JSON streams over a bare HTTP/1.1 socket (spec wire.md §8.3). */
@Timeout(60)
class Http1StreamsTest {
    private static final String CHUNKED = "Transfer-Encoding: chunked";

    private static TestServer server;
    private static TestCalls calls;

    private Socket socket;
    private BufferedReader in;
    private boolean chunked;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir);
        calls = new TestCalls(server);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        socket = new Socket("127.0.0.1", server.port());
        socket.setSoTimeout(30_000);
        in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
    }

    @AfterEach
    void disconnect() throws IOException {
        socket.close();
    }

    /** etcd3gw 2.7.0 parses each chunk on its own (etcd#11372). */
    @ParameterizedTest
    @CsvSource({"1, 1000", "1, 17000", "100, 200", "5, 1000000"})
    void watchResponseOfAnySize_isOneChunk(int keys, int valueBytes) throws IOException {
        var range = "'key':'%s','range_end':'%s'".formatted(base64(valueBytes + "/"), base64(valueBytes + "0"));
        var value = "v".repeat(valueBytes);
        for (int i = 0; i < keys; i++) calls.put(valueBytes + "/" + i, value);
        post("kv/deleterange", "{" + range + "}", "TE: trailers");
        assertTrue(chunk().contains("deleted"));
        assertEquals("", chunk());

        post("watch", "{'create_request':{" + range + ",'start_revision':1,'prev_kv':true}}");
        assertTrue(message().contains("created"));
        int values = 0;
        while (values < 2 * keys) values += message().split("\"value\":").length - 1;
        assertEquals(2 * keys, values);
        calls.put(valueBytes + "/new", value);
        assertTrue(message().contains(base64(value)));
    }

    @Test
    void largeMessagesOfOtherStreams_areOneChunkEach() throws IOException {
        var value = "v".repeat(400_000);
        calls.put("election/1", value);
        post("maintenance/snapshot", "{}");
        for (var chunk = chunk(); !chunk.isEmpty(); chunk = chunk()) assertOneMessage(chunk);
        post("election/observe", "{'name':'" + base64("election") + "'}");
        assertTrue(message().contains(base64(value)));
    }

    @Test
    void messageWithAnotherLengthThanAnnounced_closesTheConnection() {
        var channel = new EmbeddedChannel();
        var framer = MessageFramer.httpChunks(channel);
        framer.write(Unpooled.copiedBuffer("ab", US_ASCII), 1);
        assertTrue(channel.isOpen());

        framer.write(Unpooled.copiedBuffer("cd", US_ASCII), 0);

        assertFalse(channel.isOpen());
    }

    @Test
    void http10_getsLinesWithoutChunks() throws IOException {
        write("POST /v3/lease/keepalive HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}");
        expectHead("200 OK");
        assertOneMessage(in.readLine() + "\n");
        assertEquals(-1, in.read());
    }

    static Stream<Arguments> openRequests() {
        return Stream.of("Connection: close", "Expect: 100-continue", "Connection: keep-alive")
                .flatMap(header ->
                        Stream.of(Arguments.of(header, CHUNKED), Arguments.of(header, "Content-Length: 9999")));
    }

    /** Apache APISIX's progress requests (apisix#13777). etcd 3.7.1 responds like this with the first two headers. */
    @ParameterizedTest
    @MethodSource("openRequests")
    void watchRequestsInAnOpenBody_areAnsweredAtOnce(String header, String framing) throws Exception {
        open("watch", "{'create_request':{'key':'YQ=='}}", framing, header);
        assertTrue(message().contains("created"));
        calls.put("a", "1");
        assertTrue(message().contains("events"));
        send("{'progress_request':{}}");
        assertTrue(message().contains("\"watch_id\":\"-1\""));
        send("{'create_request':");
        send("{'key':'Yg=='}}\n{'cancel_request':{'watch_id':1}}");
        assertTrue(message().contains("created"));
        assertTrue(message().contains("canceled"));

        socket.close();
        var memory = server.member().memory().of(MemoryBudgets.Budget.LONG_LIVED);
        TestServer.await("the watch has ended", () -> memory.usedBytes() == 0);
    }

    @Test
    void keepAlivesInAnOpenBody_areAnsweredAtOnceAndTheConnectionIsReused() throws IOException {
        for (int request = 0; request < 2; request++) {
            open("lease/keepalive", "{'ID':7}", CHUNKED, "Expect: 100-continue");
            assertTrue(message().contains("\"ID\":\"7\""));
            send("{'ID':8}");
            assertTrue(message().contains("\"ID\":\"8\""));
            send("");
            assertEquals("", chunk());
        }
    }

    @Test
    void streamEndsBeforeARequestWithConnectionClose_closesTheConnection() throws IOException {
        open("lease/keepalive", "{'ID':7}", CHUNKED, "Connection: close");
        message();
        send("malformed");
        assertEquals("", chunk());
        assertEquals(-1, in.read());
    }

    private void post(String path, String body, String... headers) throws IOException {
        open(path, body, "Content-Length: " + body.length(), headers);
    }

    /** Sends the start of a request, and reads the head of its response. */
    private void open(String path, String json, String framing, String... headers) throws IOException {
        chunked = framing.equals(CHUNKED);
        write("POST /v3/" + path + " HTTP/1.1\r\nHost: a\r\n" + framing + "\r\n");
        for (var header : headers) write(header + "\r\n");
        write("\r\n");
        if (List.of(headers).contains("Expect: 100-continue")) expectHead("100 Continue");
        send(json);
        expectHead("200 OK");
    }

    private void send(String json) throws IOException {
        var text = json.replace('\'', '"');
        write(chunked ? Integer.toHexString(text.length()) + "\r\n" + text + "\r\n" : text);
    }

    private void write(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(US_ASCII));
    }

    private void expectHead(String status) throws IOException {
        assertEquals("HTTP/1.1 " + status, in.readLine());
        while (!in.readLine().isEmpty()) {}
    }

    private String chunk() throws IOException {
        var text = CharBuffer.allocate(Integer.parseInt(in.readLine(), 16));
        while (text.hasRemaining()) {
            if (in.read(text) < 0) throw new EOFException();
        }
        assertEquals("", in.readLine());
        return text.flip().toString();
    }

    private String message() throws IOException {
        var chunk = chunk();
        assertOneMessage(chunk);
        return chunk;
    }

    private static void assertOneMessage(String chunk) {
        assertTrue(chunk.startsWith("{\"result\":"));
        assertEquals(chunk.length() - 1, chunk.indexOf('\n'));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(US_ASCII));
    }
}
