package io.actd.actors.watch;

import io.actd.persistence.mvcc.read.HistoryReader;
import io.actd.persistence.mvcc.read.HistoryReader.Change;
import io.actd.persistence.mvcc.read.HistoryReader.Span;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.List;

/**
 * One watch response whose events stay in the store until they are sent. It has at least one event, and all have the
 * revision of its header. Its size is known in advance, because gRPC sends the length of a message first.
 *
 * <p>Thread-safe. Reads block. They throw {@link io.actd.persistence.mvcc.read.ReadCompactedException} or
 * {@link io.actd.persistence.backend.BackendClosedException} if the store no longer has the events; the RPC must then
 * fail.
 */
public record DeferredWatchResponse(HistoryReader reader, WatchSpec spec, WatchResponse head, Extent extent)
        implements OutgoingResponse {
    /** The position after the last chunk. */
    public static final int END = Integer.MAX_VALUE;

    /**
     * Consecutive events of the response.
     *
     * @param events may be empty even if more chunks follow
     * @param sub the sub revision of the first event, if there is one
     * @param next position of the next chunk, or {@link #END}
     */
    public record Chunk(List<Event> events, int sub, int next) {}

    /** The events that belong to one response. */
    record Extent(int firstSub, int lastSub, int events, long fieldBytes) {}

    @Override
    public long sizeBytes() {
        return head.getSerializedSize() + extent.fieldBytes();
    }

    /** Returns the position of the first chunk. */
    public int start() {
        return extent.firstSub();
    }

    /**
     * Returns the events from a position on: as many as fit into {@code maxBytes}, or a single larger one. Repeatable.
     *
     * @param position {@link #start}, or the {@code next} of the previous chunk
     */
    public Chunk read(int position, long maxBytes) {
        var span = Span.within(head.getHeader().getRevision(), position, extent.lastSub());
        var page = reader.read(span, event -> spec.fieldBytes(event, reader), maxBytes);
        var events =
                reader.withPrevious(page.changes().stream().map(Change::event).toList());
        int sub = events.isEmpty() ? position : page.changes().getFirst().sub();
        return new Chunk(
                events, sub, page.rest().isEmpty() ? END : page.rest().from().subLimit());
    }

    @Override
    public WatchResponse readAll() {
        var whole = head.toBuilder();
        for (int position = start(); position != END; ) {
            var chunk = read(position, Long.MAX_VALUE);
            whole.addAllEvents(chunk.events());
            position = chunk.next();
        }
        return whole.build();
    }
}
