package io.actd.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutRequest;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A body gets the error of its limit, however large it is, and whenever its client begins to read. */
class OversizedBodyTest {
    private static final String ERROR = "actd: received JSON larger than max (8388608 bytes)";
    private static final int MEGABYTE = 1_000_000;
    private static final int MEGABYTES = 40;

    private static TestServer server;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static Socket request(String line, String headers) throws IOException {
        var socket = new Socket("127.0.0.1", server.port());
        socket.setSoTimeout(30_000);
        send(socket, line + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n\r\n");
        return socket;
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(US_ASCII));
    }

    /** Reads up to the end of this text. Throws if the connection ends, or stays silent, before it. */
    private static String readUntil(Socket socket, String end) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        var text = new StringBuilder();
        while (text.indexOf(end) < 0) text.append((char) in.readByte());
        return text.toString();
    }

    private static void assertLimitError(Socket socket) throws IOException {
        var response = readUntil(socket, "\"}");
        assertTrue(response.contains("HTTP/1.1 429") && response.contains(ERROR), response);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: 9000000\r\nExpect: 100-continue", "Content-Length: 100000000000"})
    void declaredLength_isRejectedBeforeTheBodyIsSent(String headers) throws Exception {
        try (var socket = request("POST /v3/kv/put", headers)) {
            assertLimitError(socket);
        }
    }

    @Test
    void clientSendsEverythingBeforeItReads_getsTheErrorAndKeepsItsConnection() throws Exception {
        try (var socket = request("POST /v3/kv/put", "Content-Length: " + MEGABYTES * MEGABYTE)) {
            send(socket, " ".repeat(MEGABYTES * MEGABYTE));
            assertLimitError(socket);
            send(socket, "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
            assertTrue(readUntil(socket, "etcdserver").contains("HTTP/1.1 200"));
        }
    }

    private static String chunk(String text) {
        return Integer.toHexString(text.length()) + "\r\n" + text + "\r\n";
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v3/kv/put", "/v3/watch", "/v3/lease/keepalive"})
    void chunkedBodyThatNeverEnds_isRejected(String path) throws Exception {
        try (var socket = request("POST " + path, "Transfer-Encoding: chunked")) {
            send(socket, chunk("{\"key\":\"") + chunk("A".repeat(MEGABYTE)).repeat(MEGABYTES));
            assertLimitError(socket);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, MEGABYTES})
    void webSocketMessageInAnyNumberOfFrames_getsTheErrorAfterItIsSent(int frames) throws Exception {
        var upgrade = "Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==";
        try (var socket = request("GET /v3/watch", upgrade)) {
            readUntil(socket, "\r\n\r\n");
            var out = new DataOutputStream(socket.getOutputStream());
            int length = MEGABYTES * MEGABYTE / frames;
            for (int i = 0; i < frames; i++) {
                out.writeByte((i == 0 ? 1 : 0) | (i == frames - 1 ? 0x80 : 0)); // text, final
                out.writeByte(0xff); // masked, with a length of eight bytes
                out.writeLong(length);
                out.writeInt(0);
                send(socket, (i == 0 ? "{" : " ") + " ".repeat(length - 1));
            }
            assertTrue(readUntil(socket, "\"}}").contains(ERROR));
            assertArrayEquals(new byte[] {(byte) 0x88}, socket.getInputStream().readNBytes(1), "a close frame");
            socket.getInputStream().readAllBytes(); // throws unless the member closes the connection
        }
    }

    @Test
    void grpcMessage_isRejected() {
        var put = PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[MEGABYTES * MEGABYTE]));
        var error = TestServer.errorOf(() -> new TestCalls(server).put(put.build()));
        assertTrue(error.startsWith("RESOURCE_EXHAUSTED grpc: received message larger than max"), error);
    }
}
