package io.actd.grpc.transport;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.protocol.api.DeleteRangeRequest;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Vitastor 3.0.8 parses each frame on its own, so a message must not be fragmented (spec wire.md §8.3). */
@Timeout(120)
class WebSocketTest {
    private static final int TEXT = 0x81;
    private static final int PING = 0x89;
    private static final int PONG = 0x8a;

    /** The lengths are at the limits of the three encodings. The last part is only the line feed. */
    @ParameterizedTest
    @ValueSource(ints = {1, 125, 126, 65_535, 65_536})
    void lineInParts_becomesOneFrameWithoutItsLineFeed(int length) {
        var text = "x".repeat(length);
        var server = new EmbeddedChannel();
        var framer = MessageFramer.webSocketFrames(server);
        framer.write(Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII), 1);
        framer.write(Unpooled.copiedBuffer("\n", StandardCharsets.US_ASCII), 0);
        server.flush();

        var client = new EmbeddedChannel(new WebSocket13FrameDecoder(false, false, length));
        client.writeInbound(server.outboundMessages().toArray());
        TextWebSocketFrame frame = client.readInbound();
        assertTrue(frame.isFinalFragment());
        assertEquals(text, frame.text());
        frame.release();
    }

    @Test
    void pingDuringALargeMessage_isAnsweredAfterItsFrame(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir);
                var socket = new Socket()) {
            var calls = new TestCalls(server);
            for (int i = 0; i < 10; i++) calls.put("k" + i, "v".repeat(1_000_000));
            socket.setReceiveBufferSize(4096); // so that the member is still writing when the ping arrives
            socket.connect(new InetSocketAddress("127.0.0.1", server.port()));
            var in = upgrade(socket, "/v3/watch");
            send(socket, TEXT, "{\"create_request\":{\"key\":\"aw==\",\"range_end\":\"bA==\",\"prev_kv\":true}}");
            assertTrue(payload(in, header(in, TEXT)).contains("created"));

            calls.delete(DeleteRangeRequest.newBuilder()
                    .setKey(copyFromUtf8("k"))
                    .setRangeEnd(copyFromUtf8("l"))
                    .build());
            int length = header(in, TEXT);
            send(socket, PING, "ping");
            var message = payload(in, length);
            assertEquals(10, message.split("\"prev_kv\":").length - 1);
            assertTrue(message.endsWith("}]}}"));
            assertEquals("ping", payload(in, header(in, PONG)));
        }
    }

    @Test
    void streamWithOneRequest_continuesAfterThatRequestWasRead(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir);
                var socket = new Socket("127.0.0.1", server.port())) {
            var calls = new TestCalls(server);
            var in = upgrade(socket, "/v3/election/observe");
            send(socket, TEXT, "{\"name\":\"ZQ==\"}");
            for (int version = 1; version <= 20; version++) {
                calls.put("e/leader", "proclaimed");
                assertTrue(payload(in, header(in, TEXT)).contains("\"version\":\"" + version + "\""));
            }
        }
    }

    private static DataInputStream upgrade(Socket socket, String path) throws IOException {
        var request = "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n"
                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        var in = new DataInputStream(socket.getInputStream());
        var head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) head.append((char) in.readByte());
        return in;
    }

    /** Sends a short frame with a mask of zero. */
    private static void send(Socket socket, int type, String text) throws IOException {
        socket.getOutputStream().write(new byte[] {(byte) type, (byte) (0x80 | text.length()), 0, 0, 0, 0});
        socket.getOutputStream().write(text.getBytes(US_ASCII));
    }

    /** Returns the length of the next frame. */
    private static int header(DataInputStream in, int type) throws IOException {
        assertEquals(type, in.readUnsignedByte());
        int length = in.readUnsignedByte();
        return length < 126 ? length : length == 126 ? in.readUnsignedShort() : (int) in.readLong();
    }

    private static String payload(DataInputStream in, int length) throws IOException {
        return new String(in.readNBytes(length), US_ASCII);
    }
}
