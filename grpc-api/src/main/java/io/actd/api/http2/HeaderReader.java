package io.actd.api.http2;

import java.io.IOException;
import org.apache.pekko.http.shaded.com.twitter.hpack.Decoder;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** Joins the frames of a header block and decodes it (RFC 9113 §4.3). Methods throw {@link ConnectionError}. */
final class HeaderReader {
    /** A complete block. */
    record Block(int stream, boolean endsStream, RequestHead head) {}

    private final Decoder decoder = new Decoder(RequestHead.MAX_BYTES, FrameWriter.TABLE_BYTES);
    private final Budget budget;

    /** The block that is being read, until its last frame. */
    private @Nullable Block begun;
    /** The bytes of that block that the decoder has not taken yet. */
    private ByteString left = ByteString.emptyByteString();

    private long heldBytes;

    HeaderReader(Budget budget) {
        this.budget = budget;
    }

    /** Must see every frame: no other frame may come between those of a block. */
    void checkOrder(Frame frame) {
        boolean continues = frame.type() == Frame.CONTINUATION;
        ConnectionError.require(
                begun == null ? !continues : continues && frame.stream() == begun.stream,
                "the frames of a header block are out of order");
    }

    /** Takes HEADERS or CONTINUATION. Returns null if more frames must follow. */
    @Nullable
    Block add(Frame frame) {
        if (begun == null) begun = new Block(frame.stream(), frame.has(Frame.END_STREAM), new RequestHead());
        var block = begun;
        if (!frame.has(Frame.END_HEADERS)) {
            // Each counts as a full frame, which also limits the number of tiny ones.
            if (!budget.tryTake(Frame.MAX_BYTES))
                throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, "no memory for a header block");
            heldBytes += Frame.MAX_BYTES;
            left = left.concat(frame.content().compact());
            if (left.length() > RequestHead.MAX_BYTES) decode(block.head);
            return null;
        }
        left = left.concat(frame.content());
        decode(block.head);
        if (!left.isEmpty()) throw new ConnectionError(ErrorCode.COMPRESSION_ERROR, "a header block is cut off");
        if (decoder.endHeaderBlock()) block.head.truncated();
        budget.free(heldBytes);
        heldBytes = 0;
        begun = null;
        return block;
    }

    private void decode(RequestHead head) {
        var input = ByteString.fromArrayUnsafe(left.toArrayUnsafe()).asInputStream(); // takes no lock for each byte
        try {
            decoder.decode(input, (name, value, known, sensitive) -> head.add(name, value, known));
            left = left.takeRight(input.available());
        } catch (IOException e) {
            throw new ConnectionError(ErrorCode.COMPRESSION_ERROR, String.valueOf(e.getMessage()));
        }
    }
}
