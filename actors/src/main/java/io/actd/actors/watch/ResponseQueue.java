package io.actd.actors.watch;

import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.mvcc.RevisionEvents;
import io.actd.protocol.api.WatchResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * The answers of one stream on their way to its client: in order, one batch at a time. Callers check {@link #hasRoom}
 * before they add events. Answers to requests are bounded by the requests.
 */
final class ResponseQueue {
    private final WatchResponseSink outlet;
    private final WatchSettings settings;
    private List<WatchResponse> queue = new ArrayList<>();
    private long bytes;
    /** True from a batch given to the outlet until it is delivered. */
    private boolean busy;

    private long deliveringBytes;
    /** True while a large revision has the outlet to itself: clients expect the fragments of a response in a row. */
    private boolean paused;

    ResponseQueue(WatchResponseSink outlet, WatchSettings settings) {
        this.outlet = outlet;
        this.settings = settings;
    }

    /** How many more answers may be queued. */
    int room() {
        return bytes >= settings.fair(settings.queuedBytes())
                ? 0
                : Math.max(0, settings.queuedResponses() - queue.size());
    }

    boolean hasRoom() {
        return room() > 0;
    }

    void add(WatchResponse answer) {
        queue.add(answer);
        long size = answer.getSerializedSize() + (answer.getEventsCount() + 1L) * RevisionEvents.EVENT_OVERHEAD_BYTES;
        bytes += size;
        settings.waiting().acquire(size);
    }

    /** Adds one answer with events, in pieces if it is large and its client can put them together (spec W-18). */
    void addEvents(WatchResponse answer, boolean mayFragment) {
        boolean large = answer.getSerializedSize() >= settings.fragmentBytes() && answer.getEventsCount() > 1;
        if (mayFragment && large) fragments(answer).forEach(this::add);
        else add(answer);
    }

    /** Whether the outlet has been given every response that was added. */
    boolean isFlushed() {
        return queue.isEmpty();
    }

    boolean isBusy() {
        return busy;
    }

    /** While it is paused, added responses stay in the queue. */
    void setPaused(boolean now) {
        paused = now;
    }

    /** Hands a response to the outlet ahead of the queue. The outlet must not be busy. */
    void send(StoredResponse response) {
        busy = true;
        outlet.sendStored(response);
    }

    /** The outlet took the last batch. */
    void delivered() {
        busy = false;
        settings.waiting().release(deliveringBytes);
        deliveringBytes = 0;
    }

    /** The stream has ended, and its outlet with it. */
    void close() {
        settings.waiting().release(bytes + deliveringBytes);
    }

    /** Hands everything queued to the outlet if it is free. */
    void flush() {
        if (busy || paused || queue.isEmpty()) return;
        var batch = queue;
        queue = new ArrayList<>();
        deliveringBytes = bytes;
        bytes = 0;
        busy = true;
        outlet.send(batch);
    }

    private List<WatchResponse> fragments(WatchResponse answer) {
        var frame = answer.toBuilder().clearEvents().setFragment(true).build();
        var pieces = new ArrayList<WatchResponse>();
        var piece = frame.toBuilder();
        int size = frame.getSerializedSize();
        for (var event : answer.getEventsList()) {
            int more = CodedOutputStream.computeMessageSize(WatchResponse.EVENTS_FIELD_NUMBER, event);
            if (piece.getEventsCount() > 0 && size + more >= settings.fragmentBytes()) {
                pieces.add(piece.build());
                piece = frame.toBuilder();
                size = frame.getSerializedSize();
            }
            piece.addEvents(event);
            size += more;
        }
        pieces.add(piece.setFragment(false).build());
        return pieces;
    }
}
