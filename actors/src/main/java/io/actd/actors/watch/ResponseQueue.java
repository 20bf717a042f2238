package io.actd.actors.watch;

import io.actd.actors.api.MemberCounter;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.api.WatchResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Queues the responses of one stream, and sends them in order, one batch at a time. Callers check {@link #hasCapacity}
 * before they add events. Responses to requests are bounded by the number of requests.
 */
final class ResponseQueue {
    private final WatchResponseSink sink;
    private final WatchSource source;
    private final WatchSettings settings;
    private List<OutgoingResponse> queue = new ArrayList<>();
    private long bytes;
    /** True from sending a batch to the sink until it is delivered. */
    private boolean busy;

    private long deliveringBytes;
    /**
     * True while a large revision has exclusive use of the sink: clients expect a response's fragments to be
     * contiguous.
     */
    private boolean paused;

    ResponseQueue(WatchResponseSink sink, WatchSource source, WatchSettings settings) {
        this.sink = sink;
        this.source = source;
        this.settings = settings;
    }

    /** Returns how many more responses may be queued. */
    int capacity() {
        return bytes >= settings.fairShare(settings.queue().bytes())
                ? 0
                : Math.max(0, settings.queue().responses() - queue.size());
    }

    boolean hasCapacity() {
        return capacity() > 0;
    }

    /** Queues a response without events. */
    void add(WatchResponse response) {
        add(response, SharedEvents.NONE);
    }

    /** Queues events of a watch. If its filters have left none, nothing is sent (spec W-13). */
    void addEvents(Watcher watch, long headerRevision, SharedEvents events) {
        if (events.list().isEmpty()) return;
        watch.idle = false;
        watch.resumeRevision = events.list().getLast().getKv().getModRevision() + 1;
        watch.sentRevision = headerRevision;
        source.metrics().count(MemberCounter.WATCH_EVENTS_SENT, events.list().size());
        add(WatchResponses.head(source.headers().at(headerRevision), watch.spec.id()), events);
    }

    private void add(WatchResponse head, SharedEvents events) {
        queue.add(new OutgoingResponse.InMemory(head, events));
        long size = head.getSerializedSize() + RevisionEvents.EVENT_OVERHEAD_BYTES + events.heapBytes();
        bytes += size;
        settings.budget().acquire(size);
    }

    /** Returns whether every added response has been sent to the sink. */
    boolean isFlushed() {
        return queue.isEmpty();
    }

    boolean isBusy() {
        return busy;
    }

    /** Pauses or resumes sending. While it is paused, added responses stay in the queue. */
    void setPaused(boolean now) {
        paused = now;
    }

    /** Sends a response ahead of the queue. The sink must not be busy. */
    void sendNow(Watcher watch, DeferredWatchResponse response) {
        watch.idle = false;
        watch.resumeRevision = watch.next + 1;
        watch.sentRevision = watch.next;
        source.metrics()
                .count(MemberCounter.WATCH_EVENTS_SENT, response.extent().events());
        busy = true;
        sink.send(List.of(response));
    }

    /** Records that the sink has delivered the last batch. */
    void onDelivered() {
        busy = false;
        settings.budget().release(deliveringBytes);
        deliveringBytes = 0;
    }

    /** Releases the memory when the stream stops. */
    void close() {
        settings.budget().release(bytes + deliveringBytes);
    }

    /** Sends all queued responses if the sink is idle. */
    void flush() {
        if (busy || paused || queue.isEmpty()) return;
        var batch = queue;
        queue = new ArrayList<>();
        deliveringBytes = bytes;
        bytes = 0;
        busy = true;
        sink.send(batch);
    }
}
