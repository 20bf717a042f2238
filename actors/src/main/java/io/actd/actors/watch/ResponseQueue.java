package io.actd.actors.watch;

import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.mvcc.RevisionEvents;
import io.actd.protocol.api.WatchResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * The answers of one stream on their way to its client: in order, one batch at a time. Callers check {@link #hasCapacity}
 * before they add events. Answers to requests are bounded by the requests.
 */
final class ResponseQueue {
    private final WatchResponseSink sink;
    private final WatchSettings settings;
    private List<WatchResponse> queue = new ArrayList<>();
    private long bytes;
    /** True from a batch given to the outlet until it is delivered. */
    private boolean busy;

    private long deliveringBytes;
    /** True while a large revision has the outlet to itself: clients expect the fragments of a response in a row. */
    private boolean paused;

    ResponseQueue(WatchResponseSink sink, WatchSettings settings) {
        this.sink = sink;
        this.settings = settings;
    }

    /** How many more answers may be queued. */
    int capacity() {
        return bytes >= settings.fairShare(settings.queuedBytes())
                ? 0
                : Math.max(0, settings.queuedResponses() - queue.size());
    }

    boolean hasCapacity() {
        return capacity() > 0;
    }

    void add(WatchResponse response) {
        queue.add(response);
        long size =
                response.getSerializedSize() + (response.getEventsCount() + 1L) * RevisionEvents.EVENT_OVERHEAD_BYTES;
        bytes += size;
        settings.budget().acquire(size);
    }

    /** Adds one answer with events, in pieces if it is large and its client can put them together (spec W-18). */
    void addEvents(WatchResponse response, boolean mayFragment) {
        boolean large = response.getSerializedSize() >= settings.fragmentBytes() && response.getEventsCount() > 1;
        if (mayFragment && large) fragments(response).forEach(this::add);
        else add(response);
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
        sink.sendStored(response);
    }

    /** The outlet took the last batch. */
    void onDelivered() {
        busy = false;
        settings.budget().release(deliveringBytes);
        deliveringBytes = 0;
    }

    /** The stream has ended, and its outlet with it. */
    void close() {
        settings.budget().release(bytes + deliveringBytes);
    }

    /** Hands everything queued to the outlet if it is free. */
    void flush() {
        if (busy || paused || queue.isEmpty()) return;
        var batch = queue;
        queue = new ArrayList<>();
        deliveringBytes = bytes;
        bytes = 0;
        busy = true;
        sink.send(batch);
    }

    private List<WatchResponse> fragments(WatchResponse response) {
        var frame = response.toBuilder().clearEvents().setFragment(true).build();
        var fragments = new ArrayList<WatchResponse>();
        var fragment = frame.toBuilder();
        int size = frame.getSerializedSize();
        for (var event : response.getEventsList()) {
            int more = CodedOutputStream.computeMessageSize(WatchResponse.EVENTS_FIELD_NUMBER, event);
            if (fragment.getEventsCount() > 0 && size + more >= settings.fragmentBytes()) {
                fragments.add(fragment.build());
                fragment = frame.toBuilder();
                size = frame.getSerializedSize();
            }
            fragment.addEvents(event);
            size += more;
        }
        fragments.add(fragment.setFragment(false).build());
        return fragments;
    }
}
