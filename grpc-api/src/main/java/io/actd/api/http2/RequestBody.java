package io.actd.api.http2;

import io.actd.api.rpc.Frames;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.scaladsl.model.ContentType;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.RequestEntity;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.stage.AbstractOutHandler;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The body of one request on its way to the handler. The client may send {@link #WINDOW_BYTES} ahead of the handler's reading.
 * If the handler wants no more of it, the rest is thrown away.
 */
final class RequestBody extends AbstractOutHandler {
    static final int WINDOW_BYTES = 256 << 10;

    /** The memory that a piece of the body takes besides its bytes. */
    private static final int PIECE_BYTES = 48;

    private final Exchange exchange;
    private final Exchanges all;
    private ByteString unread = ByteString.emptyByteString();
    private long heldBytes;
    private int window = WINDOW_BYTES;
    private boolean complete;
    private boolean unwanted;
    /** Null unless the handler reads the body as a stream. */
    private GraphStageLogic.@Nullable SubSourceOutlet<ByteString> reader;

    RequestBody(Exchange exchange, Exchanges all) {
        this.exchange = exchange;
        this.all = all;
    }

    boolean isComplete() {
        return complete;
    }

    boolean isUnwanted() {
        return unwanted;
    }

    /** Whether the unread bytes are the beginning of a gRPC message that fits into half of the window. */
    boolean endsWithinShortMessage() {
        if (complete || unread.length() < Frames.PREFIX_BYTES) return false;
        long length = Frames.PREFIX_BYTES + Integer.toUnsignedLong(Frame.number(unread, 1, Integer.BYTES));
        return unread.length() < length && length <= WINDOW_BYTES / 2;
    }

    /** @param windowBytes the length of the frame, padding included */
    void add(ByteString bytes, int windowBytes, boolean last) {
        window -= windowBytes;
        if (complete) {
            exchange.reset(ErrorCode.STREAM_CLOSED);
        } else if (window < 0) {
            exchange.reset(ErrorCode.FLOW_CONTROL_ERROR);
        } else if (!all.tryTake(bytes.length() + PIECE_BYTES)) {
            exchange.reset(ErrorCode.ENHANCE_YOUR_CALM);
        } else {
            heldBytes += bytes.length() + PIECE_BYTES;
            unread = unread.concat(bytes.compact()); // a slice would keep all that was read from the socket
            complete = last;
            deliver();
        }
    }

    /** A body that is complete needs no stream. */
    RequestEntity entity(ContentType type) {
        if (complete) return new HttpEntity.Strict(type, take());
        reader = all.stage().new SubSourceOutlet<>("request-body");
        reader.setHandler(this);
        return (RequestEntity) HttpEntities.createChunked(type, Source.fromGraph(reader.source()));
    }

    private ByteString take() {
        var bytes = unread;
        unread = ByteString.emptyByteString();
        all.free(heldBytes);
        heldBytes = 0;
        return bytes;
    }

    private void deliver() {
        if (unwanted) take();
        else if (reader == null) return;
        else if (reader.isAvailable() && !unread.isEmpty()) reader.push(take());
        if (!unread.isEmpty()) return;
        if (complete) {
            if (reader != null && !reader.isClosed()) reader.complete();
        } else if (window < WINDOW_BYTES / 2) {
            all.writer().windowUpdate(exchange.id(), WINDOW_BYTES - window);
            window = WINDOW_BYTES;
        }
    }

    @Override
    public void onPull() {
        deliver();
        all.flush();
    }

    @Override
    public void onDownstreamFinish(Throwable cause) {
        discard();
        deliver();
        exchange.closeIfDone();
        all.flush();
    }

    /** Throws away what has come and what will come. */
    void discard() {
        unwanted = true;
        take();
        if (reader != null && !reader.isClosed())
            reader.fail(new ConnectionError(ErrorCode.STREAM_CLOSED, "the stream has ended"));
    }
}
