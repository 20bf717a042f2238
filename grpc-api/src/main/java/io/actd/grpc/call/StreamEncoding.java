package io.actd.grpc.call;

import com.google.protobuf.Message;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.List;
import org.apache.pekko.util.ByteString;

/**
 * The wire format of the messages in a response stream. A watch response can also be encoded in parts: {@link #begin}, then
 * {@link #events} any number of times with a {@link #separator} between them, then {@link #end}.
 */
public interface StreamEncoding {
    ByteString message(Message message);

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
