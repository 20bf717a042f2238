package io.actd.actors.peer.transport;

import io.actd.actors.peer.PeerMessage;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.TooLongFrameException;
import java.nio.ByteOrder;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames of {@link FrameEncoder}, verifies their checksums, and passes on the encoded messages.
 *
 * <p>A frame longer than {@link #SMALL_FRAME_BYTES} must fit into a budget that all connections share. Throws
 * {@link TooLongFrameException} if it does not, and {@link CorruptedFrameException} for a wrong checksum.
 */
final class FrameDecoder extends LengthFieldBasedFrameDecoder {
    /** Large enough for the largest command. */
    static final int MAX_MESSAGE_BYTES = PeerMessage.MAX_COMMAND_BYTES + (1 << 20);

    /** Large enough for a handshake request with the maximum number and length of peer URLs. */
    static final int SMALL_FRAME_BYTES = 64 << 10;

    /** One permit for each byte. */
    private Semaphore budget;

    private int reservedBytes;

    /** Accepts only small frames until it gets a {@link #budget}. */
    FrameDecoder() {
        super(MAX_MESSAGE_BYTES + 2 * Integer.BYTES, 0, Integer.BYTES, 0, Integer.BYTES);
        budget = new Semaphore(0);
    }

    void budget(Semaphore bytes) {
        release();
        budget = bytes;
    }

    @Override
    protected long getUnadjustedFrameLength(ByteBuf in, int offset, int length, ByteOrder order) {
        long bytes = super.getUnadjustedFrameLength(in, offset, length, order);
        if (bytes > SMALL_FRAME_BYTES && reservedBytes == 0) {
            if (bytes > Integer.MAX_VALUE || !budget.tryAcquire((int) bytes)) {
                throw new TooLongFrameException("no memory for a frame of " + bytes + " bytes");
            }
            reservedBytes = (int) bytes;
        }
        return bytes;
    }

    @Override
    protected @Nullable Object decode(ChannelHandlerContext context, ByteBuf in) throws Exception {
        var frame = (ByteBuf) super.decode(context, in);
        if (frame == null) return null;
        release();
        int size = frame.readableBytes() - Integer.BYTES;
        if (size >= 0 && frame.getInt(size) == FrameEncoder.checksum(frame.slice(0, size))) {
            return frame.writerIndex(size);
        }
        frame.release();
        in.skipBytes(in.readableBytes());
        throw new CorruptedFrameException("wrong checksum");
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
        release();
    }

    private void release() {
        if (reservedBytes > 0) budget.release(reservedBytes);
        reservedBytes = 0;
    }
}
