package io.actd.extensions.plainhttp;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.requests.ResponseFormat;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Encodes one watch response as server-sent events, one for each changed key. Only the last event of a revision has an ID, so a
 * client that is cut off within a revision receives all of it again. A response without events only advances the ID.
 */
final class EventEncoding implements ResponseFormat {
    /** [volatile] The revision of a response that is encoded in parts, from {@link #begin} on. */
    private volatile long revision;

    /** The line that sets the ID, and the empty line that ends an event. */
    static String id(long revision) {
        return "id: " + revision + "\n\n";
    }

    @Override
    public ByteString message(Message message) {
        var response = (WatchResponse) message;
        var events = response.getEventsList();
        if (events.isEmpty())
            return ByteString.fromString(id(response.getHeader().getRevision()));
        revision = events.getLast().getKv().getModRevision();
        return ByteString.fromArrayUnsafe(events(events)).concat(end());
    }

    @Override
    public ByteString begin(WatchResponse head, int sizeBytes) {
        revision = head.getHeader().getRevision();
        return ByteString.emptyByteString();
    }

    /** Leaves the last line open, because what follows decides whether its event has an ID. */
    @Override
    public byte[] events(List<Event> events) {
        var out = new ByteArrayOutputStream();
        long previous = 0;
        for (var event : events) {
            long current = event.getKv().getModRevision();
            var before = previous == 0 ? "" : previous == current ? "\n\n" : "\n" + id(previous);
            var type = event.getType() == Event.EventType.PUT ? "put" : "delete";
            out.writeBytes((before + "event: " + type + "\ndata: ").getBytes(StandardCharsets.US_ASCII));
            KeyValueJson.write(event.getKv(), out);
            previous = current;
        }
        return out.toByteArray();
    }

    @Override
    public ByteString separator() {
        return ByteString.fromString("\n\n");
    }

    @Override
    public ByteString end() {
        return ByteString.fromString("\n" + id(revision));
    }

    @Override
    public UnaryOperator<byte[]> transcoder(Descriptor type, int sizeBytes) {
        throw new UnsupportedOperationException("only watch responses are events");
    }

    /** All instances encode {@link #events} alike, so streams can share the encoding of a large event. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EventEncoding;
    }

    @Override
    public int hashCode() {
        return EventEncoding.class.hashCode();
    }
}
