package io.actd.grpc.recorded;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.http.shaded.com.twitter.hpack.Decoder;
import org.apache.pekko.http.shaded.com.twitter.hpack.Encoder;

/** A GET over cleartext HTTP/2 with prior knowledge, which the JDK's client does not support. */
final class Http2Call {
    private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int ENDS = 0x1 | 0x4;

    private Http2Call() {}

    /** Returns the response headers, with the body under the empty name. */
    static Map<String, String> get(int port, String path) throws IOException {
        try (var socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(60_000);
            var out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
            out.writeBytes(PREFACE);
            frame(out, SETTINGS, 0, 0, new byte[0]);
            frame(out, HEADERS, ENDS, 1, head(path, port));
            var in = new DataInputStream(socket.getInputStream());
            var response = new HashMap<String, String>();
            response.put("", "");
            while (true) {
                int length = in.readUnsignedShort() << 8 | in.readUnsignedByte();
                int type = in.readUnsignedByte();
                int flags = in.readUnsignedByte();
                int stream = in.readInt();
                byte[] payload = in.readNBytes(length);
                if (type == HEADERS) read(payload, response);
                if (type == DATA) response.merge("", new String(payload, StandardCharsets.UTF_8), String::concat);
                if (stream == 1 && (flags & 1) != 0) return response;
            }
        }
    }

    private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
            throws IOException {
        out.writeByte(payload.length >> 16);
        out.writeShort(payload.length);
        out.writeByte(type);
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(payload);
        out.flush();
    }

    private static byte[] head(String path, int port) throws IOException {
        var block = new ByteArrayOutputStream();
        var encoder = new Encoder(0);
        var fields = new String[][] {
            {":method", "GET"}, {":scheme", "http"}, {":path", path}, {":authority", "127.0.0.1:" + port}
        };
        for (var field : fields) encoder.encodeHeader(block, field[0], field[1], false);
        return block.toByteArray();
    }

    private static void read(byte[] block, Map<String, String> response) throws IOException {
        var decoder = new Decoder(8192, 4096);
        decoder.decode(new ByteArrayInputStream(block), (name, value, known, sensitive) -> {
            response.put(name, value);
            return value;
        });
        decoder.endHeaderBlock();
    }
}
