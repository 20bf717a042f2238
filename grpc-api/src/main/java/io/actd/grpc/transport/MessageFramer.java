package io.actd.grpc.transport;

import io.actd.requests.MessagePart;
import java.nio.ByteBuffer;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import org.apache.pekko.util.ByteString;

/**
 * Frames each message of a response as one HTTP/1.1 chunk or one WebSocket frame, because some clients parse each of those on its
 * own. Netty's encoders would need the whole message in memory. One thread at a time.
 */
final class MessageFramer {
    private static final ByteString CRLF = ByteString.fromString("\r\n");
    private static final byte FINAL_TEXT_FRAME = (byte) 0x81;

    private final LongFunction<ByteString> header;
    private final UnaryOperator<ByteString> ending;

    /** What the open message still lacks; 0 between messages. */
    private long missingBytes;

    /**
     * @param header returns what precedes a message of this length
     * @param ending returns what is sent for the last part of a message
     */
    private MessageFramer(LongFunction<ByteString> header, UnaryOperator<ByteString> ending) {
        this.header = header;
        this.ending = ending;
    }

    /** RFC 9112 §7.1. */
    static MessageFramer httpChunks() {
        return new MessageFramer(
                length -> ByteString.fromString(Long.toHexString(length)).concat(CRLF), last -> last.concat(CRLF));
    }

    /** RFC 6455 §5.2. Each message must be a line. As in etcd, its frame omits the line feed. */
    static MessageFramer webSocketFrames() {
        return new MessageFramer(length -> textFrameHeader(length - 1), last -> last.dropRight(1));
    }

    private static ByteString textFrameHeader(long length) {
        var header = ByteBuffer.allocate(10).put(FINAL_TEXT_FRAME);
        if (length < 126) header.put((byte) length);
        else if (length < 1 << 16) header.put((byte) 126).putShort((short) length);
        else header.put((byte) 127).putLong(length);
        return ByteString.fromByteBuffer(header.flip());
    }

    /** @throws IllegalStateException if a message does not have its announced length; the connection must then be closed */
    ByteString frame(MessagePart part) {
        var start = ByteString.emptyByteString();
        if (part.isFirst()) {
            if (isWithinMessage()) throw new IllegalStateException("the stream failed within a message");
            missingBytes = part.messageBytes();
            start = header.apply(missingBytes);
        }
        missingBytes -= part.bytes().length();
        if (missingBytes < 0) throw new IllegalStateException("a message is longer than announced");
        return start.concat(isWithinMessage() ? part.bytes() : ending.apply(part.bytes()));
    }

    /** Returns whether the last part has left its message incomplete. */
    boolean isWithinMessage() {
        return missingBytes > 0;
    }
}
