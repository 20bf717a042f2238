package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Delivery;
import io.actd.persistence.mvcc.RevisionEvents;
import java.util.List;

/** Buffers live deliveries for watches that are still reading history. The bound applies to the whole stream. */
final class LiveEventBuffer {
    private final WatchSettings settings;
    private int count;
    private long bytes;

    LiveEventBuffer(WatchSettings settings) {
        this.settings = settings;
    }

    /** Buffers a delivery; returns false if the buffer is full. */
    boolean offer(Watcher watch, Delivery delivery) {
        long size = heapBytes(delivery);
        if (count >= settings.buffer().deliveries()
                || bytes + size > settings.fairShare(settings.buffer().bytes())) return false;
        watch.held.add(delivery);
        count++;
        bytes += size;
        settings.budget().acquire(size);
        return true;
    }

    private static long heapBytes(Delivery delivery) {
        return delivery.bytes() + (long) delivery.events().size() * RevisionEvents.EVENT_OVERHEAD_BYTES;
    }

    /** Removes and returns the deliveries buffered for a watch, in order. */
    List<Delivery> drain(Watcher watch) {
        var taken = List.copyOf(watch.held);
        watch.held.clear();
        count -= taken.size();
        for (var delivery : taken) {
            bytes -= heapBytes(delivery);
            settings.budget().release(heapBytes(delivery));
        }
        return taken;
    }

    /** Releases the memory when the stream stops. */
    void close() {
        settings.budget().release(bytes);
        bytes = 0;
    }
}
