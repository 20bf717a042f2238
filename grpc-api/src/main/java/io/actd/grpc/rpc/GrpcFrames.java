package io.actd.grpc.rpc;

import com.google.protobuf.Descriptors.Descriptor;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

/**
 * Frames the responses that pekko-grpc cannot marshal, because they are encoded already or do not fit into memory. They
 * need no more than gRPC's prefix: in Protocol Buffers, two encodings in a row are the encoding of the merged messages.
 */
enum GrpcFrames implements ResponseFormat {
    INSTANCE;

    private static final byte[] NOTHING = {};

    private static Encoding prefix(int sizeBytes) {
        return Encoding.of(FrameValidator.withPrefix(sizeBytes, NOTHING));
    }

    @Override
    public boolean needsChunkPerMessage() {
        return false;
    }

    @Override
    public boolean isBinary() {
        return true;
    }

    @Override
    public List<Encoding> message(ResponseBody message) {
        return List.of(prefix(message.sizeBytes()), message.encoding());
    }

    @Override
    public UnaryOperator<Encoding> transcoder(Descriptor type, int sizeBytes) {
        var started = new AtomicBoolean();
        return chunk -> started.getAndSet(true) ? chunk : Encoding.concat(List.of(prefix(sizeBytes), chunk));
    }

    @Override
    public byte[] begin(WatchResponse head, int sizeBytes) {
        return FrameValidator.withPrefix(sizeBytes, head.toByteArray());
    }

    @Override
    public byte[] events(List<Event> events) {
        return WatchResponse.newBuilder().addAllEvents(events).build().toByteArray();
    }

    @Override
    public byte[] separator() {
        return NOTHING;
    }

    @Override
    public byte[] end() {
        return NOTHING;
    }
}
