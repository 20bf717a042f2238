package io.actd.multijvm.badinput;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** An HTTP/2 connection on a plain socket, over which a test can send any frames, valid or not. */
final class RawHttp2 implements AutoCloseable {
    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int CONTINUATION = 9;
    static final int END_STREAM = 1;
    static final int END_HEADERS = 4;
    private static final int MAX_FRAME_BYTES = 16_384;
    private static final int READ_TIMEOUT_MILLIS = 3_000;

    private final Socket socket;

    private RawHttp2(Socket socket) {
        this.socket = socket;
    }

    /** Connects and sends nothing. */
    static RawHttp2 connect(String endpoint) {
        URI address = URI.create("http://" + endpoint);
        try {
            Socket socket = new Socket(address.getHost(), address.getPort());
            socket.setSoTimeout(READ_TIMEOUT_MILLIS);
            return new RawHttp2(socket);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends the client preface and empty settings. */
    RawHttp2 sendPreface() {
        return send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII))
                .frame(SETTINGS, 0, 0, new byte[0]);
    }

    /** Sends the request headers of a gRPC call on a stream. */
    RawHttp2 call(int stream, String path, String contentType) {
        return frame(
                HEADERS,
                END_HEADERS,
                stream,
                headers(List.of(
                        ":method",
                        "POST",
                        ":scheme",
                        "http",
                        ":path",
                        path,
                        ":authority",
                        "x",
                        "content-type",
                        contentType,
                        "te",
                        "trailers")));
    }

    /** Sends any header block, in as many frames as needed. */
    RawHttp2 headers(int stream, String... namesAndValues) {
        ByteBuffer block = ByteBuffer.wrap(headers(List.of(namesAndValues)));
        for (int type = HEADERS; type == HEADERS || block.hasRemaining(); type = CONTINUATION) {
            byte[] part = new byte[Math.min(block.remaining(), MAX_FRAME_BYTES)];
            block.get(part);
            frame(type, block.hasRemaining() ? 0 : END_HEADERS, stream, part);
        }
        return this;
    }

    RawHttp2 frame(int type, int flags, int stream, byte[] payload) {
        ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
        frame.put((byte) (payload.length >>> 16)).putShort((short) payload.length);
        frame.put((byte) type).put((byte) flags).putInt(stream).put(payload);
        return send(frame.array());
    }

    /** Sends any bytes. Ignores that the server may have closed the connection already. */
    RawHttp2 send(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException hungUp) {
            assert socket.isConnected();
        }
        return this;
    }

    /**
     * Reads until the server closes this stream, and returns whether it carried data. Throws if the server closes the
     * connection first.
     */
    boolean receivesMessage(int stream) {
        try {
            socket.setSoTimeout(60_000);
            var in = new DataInputStream(socket.getInputStream());
            boolean data = false;
            while (true) {
                int lengthAndType = in.readInt();
                int type = lengthAndType & 0xff;
                int flags = in.readUnsignedByte();
                boolean own = in.readInt() == stream;
                in.skipNBytes(lengthAndType >>> 8);
                data |= own && type == DATA;
                if (own && (type == RST_STREAM || (type <= HEADERS && (flags & END_STREAM) != 0))) return data;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reads until this text has arrived; false if the server closes the connection or the read times out first. */
    boolean readUntil(String text) {
        var seen = new StringBuilder();
        try {
            InputStream in = socket.getInputStream();
            for (int next = in.read(); next >= 0; next = in.read()) {
                seen.append((char) next);
                if (next == text.charAt(text.length() - 1) && seen.indexOf(text, seen.length() - text.length()) >= 0) {
                    return true;
                }
            }
        } catch (SocketTimeoutException silent) {
            assert !socket.isClosed();
        } catch (IOException hungUp) {
            assert socket.isConnected();
        }
        return false;
    }

    /** Everything the server sends until it closes the connection or is silent, as Latin-1 text. */
    String read() {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        try {
            InputStream in = socket.getInputStream();
            byte[] some = new byte[4_096];
            for (int n = in.read(some); n > 0; n = in.read(some)) all.write(some, 0, n);
        } catch (SocketTimeoutException silent) {
            assert !socket.isClosed();
        } catch (IOException hungUp) {
            assert socket.isConnected();
        }
        return all.toString(StandardCharsets.ISO_8859_1);
    }

    /** Closes with a TCP reset. */
    void reset() {
        try {
            socket.setSoLinger(true, 0);
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A gRPC message frame with the given length in its prefix. */
    static byte[] grpcFrame(int compressed, int declaredLength, byte[] message) {
        ByteBuffer frame = ByteBuffer.allocate(5 + message.length);
        return frame.put((byte) compressed).putInt(declaredLength).put(message).array();
    }

    /** HPACK without compression: literals without indexing. */
    private static byte[] headers(List<String> namesAndValues) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        for (int i = 0; i < namesAndValues.size(); i += 2) {
            block.write(0);
            literal(block, namesAndValues.get(i));
            literal(block, namesAndValues.get(i + 1));
        }
        return block.toByteArray();
    }

    private static void literal(ByteArrayOutputStream block, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        int rest = bytes.length - 127;
        block.write(Math.min(bytes.length, 127));
        for (; rest >= 128; rest >>>= 7) block.write(rest & 127 | 128);
        if (bytes.length >= 127) block.write(rest);
        block.writeBytes(bytes);
    }
}
