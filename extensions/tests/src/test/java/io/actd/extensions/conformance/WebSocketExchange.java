package io.actd.extensions.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * A WebSocket on which one request is sent. Each frame of the member must be a whole JSON message (spec wire.md §8.3).
 */
final class WebSocketExchange extends HttpExchange {
    private static final int FINAL_TEXT = 0x81;
    private static final int CLOSE = 0x88;

    /** The member waits for more requests, because a WebSocket cannot be closed in one direction. */
    private final boolean clientStreaming;

    WebSocketExchange(Path address, Request request, Map<String, String> headers) {
        super(address, request.target() + " HTTP/1.1", handshake(headers), frame(request.body()), true);
        this.clientStreaming = request.source().method().descriptor().isClientStreaming();
    }

    private static Map<String, String> handshake(Map<String, String> headers) {
        var all = new HashMap<>(headers);
        all.putAll(Map.of(
                "Connection", "Upgrade",
                "Upgrade", "websocket",
                "Sec-WebSocket-Version", "13",
                "Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA=="));
        var token = all.remove("authorization");
        if (token != null) all.put("Sec-WebSocket-Protocol", "Bearer, " + token);
        return all;
    }

    /** The mask is zero, which leaves the payload as it is. */
    private static byte[] frame(byte[] payload) {
        var frame = ByteBuffer.allocate(payload.length + 14).put((byte) FINAL_TEXT);
        if (payload.length < 126) frame.put((byte) (0x80 | payload.length));
        else if (payload.length < 1 << 16) frame.put((byte) 0xfe).putShort((short) payload.length);
        else frame.put((byte) 0xff).putLong(payload.length);
        frame.putInt(0).put(payload);
        return Arrays.copyOf(frame.array(), frame.position());
    }

    @Override
    Reply readRest(String status, boolean endless) throws IOException {
        if (!status.startsWith("HTTP/1.1 101")) return super.readRest(status, endless);
        while (!line().isEmpty()) {}
        var frames = new DataInputStream(in);
        var text = new StringBuilder();
        for (int type = frames.readUnsignedByte(); type != CLOSE; type = frames.readUnsignedByte()) {
            assertEquals(FINAL_TEXT, type, "the first byte of a frame");
            long length = frames.readUnsignedByte();
            if (length >= 126) length = length == 126 ? frames.readUnsignedShort() : frames.readLong();
            var message = new String(frames.readNBytes((int) length), ISO_8859_1);
            assertTrue(message.startsWith("{") && message.endsWith("}"), "not one JSON object");
            text.append(message).append('\n');
            if (endless ? new Reply(true, text.toString()).isConclusive() : clientStreaming) break;
        }
        return new Reply(true, text.toString());
    }
}
