package io.actd.api.http2;

import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** Cuts the client's bytes into frames. Between two reads from the socket it holds less than one frame. */
final class FrameReader {
    static final ByteString PREFACE = ByteString.fromString("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");

    private ByteString bytes = ByteString.emptyByteString();
    private int at;
    private boolean greeted;

    /** Adds bytes after {@link #next} has returned null. */
    void add(ByteString more) {
        bytes = bytes.concat(more);
    }

    /** The next frame; null if it is not complete. Throws {@link ConnectionError}. */
    @Nullable
    Frame next() {
        if (!greeted) {
            if (bytes.length() < PREFACE.length()) return null;
            ConnectionError.require(bytes.take(PREFACE.length()).equals(PREFACE), "the preface is missing");
            greeted = true;
            at = PREFACE.length();
        }
        int payload = at + Frame.HEADER_BYTES;
        if (payload > bytes.length()) return incomplete();
        int length = Frame.number(bytes, at, 3);
        if (length > Frame.MAX_BYTES) throw new ConnectionError(ErrorCode.FRAME_SIZE_ERROR, "a frame is too long");
        if (payload + length > bytes.length()) return incomplete();
        var frame = new Frame(
                Frame.number(bytes, at + 3, 1),
                Frame.number(bytes, at + 4, 1),
                Frame.number(bytes, at + 5, 4) & Integer.MAX_VALUE,
                bytes.slice(payload, payload + length));
        at = payload + length;
        return frame;
    }

    private @Nullable Frame incomplete() {
        bytes = bytes.drop(at).compact();
        at = 0;
        return null;
    }
}
