package io.actd.actors.watch;

import com.google.common.collect.Iterables;
import io.actd.actors.watch.WatchStream.Delivery;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The live deliveries that one stream has received and not sent yet. Most are ready, and leave at once. Those for a
 * watch that is still reading history are held until it has caught up, within a limit for the whole stream.
 */
final class LiveEventBuffer {
    private final WatchSettings settings;
    private final Deque<List<Delivery>> ready = new ArrayDeque<>(1);

    /** The number of deliveries that were removed from the first ready batch. */
    private int position;

    private int heldCount;
    private long heldBytes;

    LiveEventBuffer(WatchSettings settings) {
        this.settings = settings;
    }

    /** Adds deliveries that are ready to be sent. */
    void add(List<Delivery> deliveries) {
        if (!deliveries.isEmpty()) ready.add(deliveries);
    }

    /** Returns the number of added batches that still have a delivery. */
    int readyBatches() {
        return ready.size();
    }

    /** Returns the next delivery that is ready, or null if there is none. */
    @Nullable
    Delivery peek() {
        return ready.isEmpty() ? null : ready.element().get(position);
    }

    /** Returns up to this many ready deliveries after the next one. */
    Iterable<Delivery> following(int maxCount) {
        var first = ready.element();
        var all =
                Iterables.concat(first.subList(position + 1, first.size()), Iterables.concat(Iterables.skip(ready, 1)));
        return Iterables.limit(all, maxCount);
    }

    /** Removes the delivery that {@link #peek} has returned. */
    void remove() {
        if (++position < ready.element().size()) return;
        ready.remove();
        position = 0;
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
