package io.actd.requests;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.pekko.util.ByteString;

/**
 * The wire format of responses. A watch response can also be encoded in parts: {@link #begin}, then
 * {@link #events} any number of times with a {@link #separator} between them, then {@link #end}.
 */
public interface ResponseFormat {
    /** Encodes a message that is in memory. */
    ByteString message(Message message);

    /** Returns the function that converts each chunk of the protobuf encoding of a unary response with this type and length. */
    UnaryOperator<byte[]> transcoder(Descriptor type, int sizeBytes);

    /**
     * Encodes the start of a watch response.
     *
     * @param head the response without its events
     * @param sizeBytes the protobuf size of the whole response
     */
    ByteString begin(WatchResponse head, int sizeBytes);

    /**
     * Encodes consecutive events.
     *
     * @param events at least one
     */
    byte[] events(List<Event> events);

    ByteString separator();

    ByteString end();
}
