package io.actd.actors.watch;

import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.lang.ref.WeakReference;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of one watch response. All watches of a key range get the same instance for a live revision, so its events
 * are measured and encoded once, however many streams send them. Thread-safe.
 */
public final class SharedEvents {
    static final SharedEvents NONE = new SharedEvents(List.of());

    /** Encodes consecutive events in the wire format of a transport. */
    public interface Encoder {
        /**
         * Returns the encoding of the events, which several streams may share.
         *
         * @param events at least one
         */
        byte[] events(List<Event> events);
    }

    private final List<Event> events;
    private final long sizeBytes;

    /** The same events with their previous key-values, once a stream has looked those up. */
    volatile @Nullable SharedEvents withPrevKv;

    private @Nullable Encoder lastEncoder;

    /** Weak, because no budget accounts for the encoding while these events wait in the queue of a slow stream. */
    private @Nullable WeakReference<byte[]> lastEncoding;

    SharedEvents(List<Event> events) {
        this.events = events;
        long bytes = 0;
        for (var event : events) {
            bytes += CodedOutputStream.computeMessageSize(WatchResponse.EVENTS_FIELD_NUMBER, event);
        }
        this.sizeBytes = bytes;
    }

    /** Returns the events in the order of their revisions. */
    public List<Event> list() {
        return events;
    }

    /** Returns the number of bytes that the events add to the protobuf encoding of a response. */
    long sizeBytes() {
        return sizeBytes;
    }

    long heapBytes() {
        return sizeBytes + (long) events.size() * RevisionEvents.EVENT_OVERHEAD_BYTES;
    }

    /**
     * Returns the encoding, which the caller must not change. It is reused if the previous caller had the same encoder.
     */
    public synchronized byte[] encode(Encoder encoder) {
        var bytes = lastEncoding != null && encoder.equals(lastEncoder) ? lastEncoding.get() : null;
        if (bytes != null) return bytes;
        bytes = encoder.events(events);
        lastEncoder = encoder;
        lastEncoding = new WeakReference<>(bytes);
        return bytes;
    }
}
