package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Delivery;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The live deliveries that one stream has received and not sent yet. Most are ready, and leave at once. Those for a
 * watch that is still reading history are held until it has caught up, within a limit for the whole stream.
 */
final class LiveEventBuffer {
    private final WatchSettings settings;
    private final Deque<Iterator<Delivery>> ready = new ArrayDeque<>(1);
    private int heldCount;
    private long heldBytes;

    LiveEventBuffer(WatchSettings settings) {
        this.settings = settings;
    }

    /** Adds deliveries that are ready to be sent. */
    void add(List<Delivery> deliveries) {
        ready.add(deliveries.iterator());
    }

    /** Removes and returns the next delivery that is ready, or returns null if there is none. */
    @Nullable
    Delivery poll() {
        while (!ready.isEmpty() && !ready.element().hasNext()) ready.remove();
        return ready.isEmpty() ? null : ready.element().next();
    }

    /** Holds a delivery for a watch that is reading history. Returns false if the buffer is full. */
    boolean hold(Watcher watch, Delivery delivery) {
        long size = delivery.events().heapBytes();
        if (heldCount >= settings.buffer().deliveries()
                || heldBytes + size > settings.fairShare(settings.buffer().bytes())) {
            return false;
        }
        watch.held.add(delivery);
        heldCount++;
        heldBytes += size;
        settings.budget().acquire(size);
        return true;
    }

    /** Removes and returns the deliveries that are held for a watch, in order. */
    List<Delivery> takeHeld(Watcher watch) {
        var taken = List.copyOf(watch.held);
        watch.held.clear();
        heldCount -= taken.size();
        for (var delivery : taken) {
            heldBytes -= delivery.events().heapBytes();
            settings.budget().release(delivery.events().heapBytes());
        }
        return taken;
    }

    /** Releases the memory when the stream stops. */
    void close() {
        settings.budget().release(heldBytes);
        heldBytes = 0;
    }
}
