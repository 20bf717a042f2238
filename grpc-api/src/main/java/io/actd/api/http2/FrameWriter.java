package io.actd.api.http2;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.http.shaded.com.twitter.hpack.Encoder;
import org.apache.pekko.util.ByteString;

/** Gathers frames for the client, so that many of them need only one write to the socket. */
final class FrameWriter {
    /** The size of HPACK's tables in both directions, unless the client asks for less (RFC 9113 §6.5.2). */
    static final int TABLE_BYTES = 4096;

    /** Longer values of header fields are cut off: they can only be echoes of the request. */
    private static final int VALUE_CHARS = 4096;

    private static final byte[] NOTHING = new byte[0];

    private final Encoder encoder = new Encoder(TABLE_BYTES);
    private ByteArrayOutputStream block = new ByteArrayOutputStream();
    private ByteString gathered = ByteString.emptyByteString();
    /** The bytes that follow {@link #gathered}. */
    private ByteBuffer tail = ByteBuffer.wrap(NOTHING);

    int length() {
        return gathered.length() + tail.position();
    }

    /** Removes and returns all frames. */
    ByteString take() {
        var all = gathered.concat(ByteString.fromArrayUnsafe(tail.array(), 0, tail.position()));
        gathered = ByteString.emptyByteString();
        tail = ByteBuffer.wrap(NOTHING);
        return all;
    }

    /** Writes the header of a frame, and makes room for its payload. */
    private ByteBuffer begin(int type, int flags, int stream, int length) {
        int needed = Frame.HEADER_BYTES + length;
        if (tail.remaining() < needed) {
            int size = Math.max(needed + 64, Math.min(2 * tail.capacity(), Frame.MAX_BYTES));
            gathered = take();
            tail = ByteBuffer.allocate(size);
        }
        return tail.putInt(length << 8 | type).put((byte) flags).putInt(stream);
    }

    /** Copies the payload. A slice would keep a whole answer in memory, which nobody counts once its stream has ended. */
    void frame(int type, int flags, int stream, ByteString payload) {
        payload.copyToBuffer(begin(type, flags, stream, payload.length()));
    }

    void reset(int stream, ErrorCode code) {
        begin(Frame.RST_STREAM, 0, stream, 4).putInt(code.number);
    }

    void windowUpdate(int stream, int bytes) {
        begin(Frame.WINDOW_UPDATE, 0, stream, 4).putInt(bytes);
    }

    void goAway(int lastStream, ErrorCode code, String text) {
        var bytes = text.getBytes(StandardCharsets.UTF_8);
        begin(Frame.GOAWAY, 0, 0, 8 + bytes.length)
                .putInt(lastStream)
                .putInt(code.number)
                .put(bytes);
    }

    /** Adds a field to the next {@link #headers}. */
    void field(String lowercaseName, String value) {
        try {
            encoder.encodeHeader(
                    block, lowercaseName, value.substring(0, Math.min(value.length(), VALUE_CHARS)), false);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void headers(int stream, boolean endsStream) {
        var rest = ByteString.fromArrayUnsafe(block.toByteArray());
        block = new ByteArrayOutputStream();
        int type = Frame.HEADERS;
        int flags = endsStream ? Frame.END_STREAM : 0;
        while (rest.length() > Frame.MAX_BYTES) {
            frame(type, flags, stream, rest.take(Frame.MAX_BYTES));
            rest = rest.drop(Frame.MAX_BYTES);
            type = Frame.CONTINUATION;
            flags = 0;
        }
        frame(type, flags | Frame.END_HEADERS, stream, rest);
    }

    /** The client limits the table of header fields. The table never grows again. */
    void limitTable(long bytes) {
        try {
            if (bytes < encoder.getMaxHeaderTableSize()) encoder.setMaxHeaderTableSize(block, (int) bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
