package io.actd.grpc.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersDecoder;

/**
 * A frame reader that reports each frame of a stream before Netty looks that stream up. Netty silently drops the frames
 * of a stream that has been reset, and a client whose calls are rejected has many of them on their way.
 */
final class Http2FrameObserver extends DefaultHttp2FrameReader {
    private final Runnable onFrame;

    Http2FrameObserver(Http2HeadersDecoder headers, Runnable onFrame) {
        super(headers);
        this.onFrame = onFrame;
    }

    @Override
    public void readFrame(ChannelHandlerContext context, ByteBuf input, Http2FrameListener listener)
            throws Http2Exception {
        super.readFrame(context, input, new Reporter(listener));
    }

    private final class Reporter extends Http2FrameListenerDecorator {
        Reporter(Http2FrameListener listener) {
            super(listener);
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
                throws Http2Exception {
            onFrame.run();
            return super.onDataRead(context, id, data, padding, last);
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context, int id, Http2Headers headers, int padding, boolean last)
                throws Http2Exception {
            onFrame.run();
            super.onHeadersRead(context, id, headers, padding, last);
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int id,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean last)
                throws Http2Exception {
            onFrame.run();
            super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext context, int id, long code) throws Http2Exception {
            onFrame.run();
            super.onRstStreamRead(context, id, code);
        }

        @Override
        public void onWindowUpdateRead(ChannelHandlerContext context, int id, int increment) throws Http2Exception {
            onFrame.run();
            super.onWindowUpdateRead(context, id, increment);
        }
    }
}
