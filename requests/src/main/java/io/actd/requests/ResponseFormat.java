package io.actd.requests;

import com.google.protobuf.Descriptors.Descriptor;
import io.actd.actors.watch.SharedEvents;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.protocol.api.WatchResponse;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The wire format of streamed responses: gRPC's frames, or lines of JSON. Thread-safe.
 *
 * <p>A watch response with events is put together from pieces, so that streams can share the encoding of the events:
 * {@link #begin}, then {@link #events} any number of times with a {@link #separator} between them, then {@link #end}.
 */
public interface ResponseFormat extends SharedEvents.Encoder {
    /** Returns whether clients expect each message of a stream in an HTTP/1.1 chunk or a WebSocket frame of its own. */
    boolean needsChunkPerMessage();

    /** Returns whether encoding a key or a value costs no more than copying it. */
    boolean isBinary();

    /** Encodes a message of a stream that is in memory, in one part or several. */
    List<Encoding> message(ResponseBody message);

    /**
     * Returns the function that converts each chunk of the protobuf encoding of a unary response with this type and
     * length.
     */
    UnaryOperator<Encoding> transcoder(Descriptor type, int sizeBytes);

    /**
     * Encodes the start of a watch response.
     *
     * @param head the response without its events
     * @param sizeBytes the protobuf size of the whole response
     */
    byte[] begin(WatchResponse head, int sizeBytes);

    /** Returns the bytes between two runs of events. */
    byte[] separator();

    /** Returns the bytes after the last event. */
    byte[] end();
}
