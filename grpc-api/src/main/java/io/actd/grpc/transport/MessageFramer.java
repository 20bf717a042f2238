package io.actd.grpc.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOutboundInvoker;
import java.nio.charset.StandardCharsets;

/**
 * Sends a message that arrives in parts as one HTTP/1.1 chunk or one WebSocket frame, because some clients parse each
 * of those on its own. Netty's encoders would need the whole message in memory. Confined to the event loop.
 */
final class MessageFramer {
    private static final byte[] CRLF = {'\r', '\n'};
    private static final int FINAL_TEXT_FRAME = 0x81;

    private final ChannelOutboundInvoker out;
    private final boolean webSocket;

    /** What the open message still lacks; 0 between messages. */
    private long missingBytes;

    private MessageFramer(ChannelOutboundInvoker out, boolean webSocket) {
        this.out = out;
        this.webSocket = webSocket;
    }

    /** Returns a framer that sends each message as one HTTP/1.1 chunk (RFC 9112 §7.1). */
    static MessageFramer httpChunks(ChannelOutboundInvoker out) {
        return new MessageFramer(out, false);
    }

    /**
     * Returns a framer that sends each message as one WebSocket frame (RFC 6455 §5.2). Each message must be a line. As
     * in etcd, its frame omits the line feed.
     */
    static MessageFramer webSocketFrames(ChannelOutboundInvoker out) {
        return new MessageFramer(out, true);
    }

    /**
     * Writes a part that is not empty. If it does not continue the open message, the connection is closed: the stream
     * has failed within that message, and the client could not tell where the next one begins.
     *
     * @param remainingBytes how many more bytes the message has
     */
    ChannelFuture write(ByteBuf part, long remainingBytes) {
        long bytes = part.readableBytes() + remainingBytes;
        if (!isWithinMessage()) {
            out.write(webSocket ? frameHeader(bytes - 1) : chunkHeader(bytes));
        } else if (bytes != missingBytes) {
            part.release();
            return out.close();
        }
        missingBytes = remainingBytes;
        if (isWithinMessage()) return out.write(part);
        if (webSocket) return out.write(part.writerIndex(part.writerIndex() - 1));
        out.write(part);
        return out.write(Unpooled.wrappedBuffer(CRLF));
    }

    /** Returns whether the last part has left its message incomplete. */
    boolean isWithinMessage() {
        return missingBytes > 0;
    }

    private static ByteBuf chunkHeader(long length) {
        return Unpooled.wrappedBuffer((Long.toHexString(length) + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    private static ByteBuf frameHeader(long length) {
        var header = Unpooled.buffer(10).writeByte(FINAL_TEXT_FRAME);
        if (length < 126) return header.writeByte((int) length);
        if (length < 1 << 16) return header.writeByte(126).writeShort((int) length);
        return header.writeByte(127).writeLong(length);
    }
}
