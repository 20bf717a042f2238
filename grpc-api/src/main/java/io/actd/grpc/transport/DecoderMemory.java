package io.actd.grpc.transport;

import io.actd.persistence.environment.MemoryBudgets;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Counts the bytes that the next handler of the pipeline buffers for an incomplete message: all that it has read since
 * it last produced one. Confined to the event loop.
 */
final class DecoderMemory extends ChannelInboundHandlerAdapter {
    /** More than a TLS record or an HTTP/2 frame can have. */
    static final int FRAME_BYTES = 32 << 10;

    private final MemoryBudgets.Reservation memory;
    private final int uncountedBytes;
    private final Runnable onNoMemory;

    private long undecodedBytes;
    private boolean decoded;

    /**
     * Creates the handler for one decoder.
     *
     * @param uncountedBytes the decoder may buffer this much even if there is no memory
     * @param onNoMemory must free the decoder's buffer
     */
    DecoderMemory(MemoryBudgets.Share share, int uncountedBytes, Runnable onNoMemory) {
        this.memory = share.reserve();
        this.uncountedBytes = uncountedBytes;
        this.onNoMemory = onNoMemory;
    }

    /** Records that the decoder has produced a message, and so no longer buffers the bytes of earlier reads. */
    void onDecoded() {
        if (undecodedBytes > uncountedBytes) memory.tryResize(0);
        undecodedBytes = 0;
        decoded = true;
    }

    /** Returns a handler that calls {@link #onDecoded} for each message. It belongs behind the decoder. */
    ChannelHandler outputObserver() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                onDecoded();
                context.fireChannelRead(message);
            }
        };
    }

    /** Records that the decoder holds this much more than the bytes that it has read. */
    void add(long bytes) {
        undecodedBytes += bytes;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        int bytes = ((ByteBuf) message).readableBytes();
        decoded = false;
        context.fireChannelRead(message);
        if (!decoded) undecodedBytes += bytes;
        if (undecodedBytes <= uncountedBytes || context.isRemoved()) return;
        if (context.channel().isOpen() && !memory.tryResize(undecodedBytes)) onNoMemory.run();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        memory.close();
    }
}
