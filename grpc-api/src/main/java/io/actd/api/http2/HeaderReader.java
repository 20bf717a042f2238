package io.actd.api.http2;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.pekko.http.shaded.com.twitter.hpack.Decoder;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** Joins the frames of a header block and decodes it (RFC 9113 §4.3). Methods throw {@link ConnectionError}. */
final class HeaderReader {
    /** A complete block. */
    record Block(int stream, boolean endsStream, RequestHead head) {}

    /** A short block with its decoded form. */
    private record Known(ByteBuffer bytes, RequestHead head) {}

    private static final int MOST_KNOWN_BYTES = 1 << 10;

    private final Decoder decoder = new Decoder(RequestHead.MAX_BYTES, FrameWriter.TABLE_BYTES);
    private final Budget budget;

    /** The block that is being read, until its last frame. */
    private @Nullable Block begun;
    /** The bytes of that block that the decoder has not taken yet. */
    private ByteString left = ByteString.emptyByteString();

    private long heldBytes;

    /** The last block, if it was short. A client that repeats a call without a deadline sends the same bytes again. */
    private @Nullable Known last;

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
        var known = last;
        last = null;
        if (begun != null || !frame.has(Frame.END_HEADERS)) return join(frame, frame.content());
        byte[] bytes = frame.content().toArrayUnsafe();
        if (known != null && known.bytes.equals(ByteBuffer.wrap(bytes)) && keepsTable(bytes)) {
            last = known;
            return new Block(frame.stream(), frame.has(Frame.END_STREAM), known.head);
        }
        var block = join(frame, ByteString.fromArrayUnsafe(bytes));
        if (block != null && Math.max(bytes.length, block.head.bytes()) <= MOST_KNOWN_BYTES)
            last = new Known(ByteBuffer.wrap(bytes), block.head);
        return block;
    }

    /** True only if the block adds nothing to the dynamic table, and does not resize it (RFC 7541 §6). False for long fields too. */
    private static boolean keepsTable(byte[] block) {
        int at = 0;
        while (at < block.length) {
            int kind = block[at++] & 0xff;
            if (kind >= 0x80 && kind < 0xff) continue; // an indexed field
            if (kind >= 0x20) return false;
            int name = kind & 0x0f;
            if (name == 0x0f && (at == block.length || block[at++] < 0)) return false;
            for (int strings = name == 0 ? 2 : 1; strings > 0; strings--) {
                if (at >= block.length || (block[at] & 0x7f) == 0x7f) return false;
                at += 1 + (block[at] & 0x7f);
            }
        }
        return at == block.length;
    }

    private @Nullable Block join(Frame frame, ByteString content) {
        if (begun == null) begun = new Block(frame.stream(), frame.has(Frame.END_STREAM), new RequestHead());
        var block = begun;
        if (!frame.has(Frame.END_HEADERS)) {
            // Each counts as a full frame, which also limits the number of tiny ones.
            if (!budget.tryTake(Frame.MAX_BYTES))
                throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, "no memory for a header block");
            heldBytes += Frame.MAX_BYTES;
            left = left.concat(content.compact());
            if (left.length() > RequestHead.MAX_BYTES) decode(block.head);
            return null;
        }
        left = left.concat(content);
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
