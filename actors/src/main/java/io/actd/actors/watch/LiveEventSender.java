package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Delivery;
import io.actd.actors.watch.WatchStream.Loaded;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Turns the live deliveries of one stream into responses: it applies the filters of each watch, and adds previous
 * key-values. If those are not cached, it has them read on another thread, and sends nothing else until they arrive.
 * One such read serves the deliveries that have arrived during the last one, so a stream keeps up even if a change of
 * threads takes long. Confined to its stream.
 */
final class LiveEventSender {
    /**
     * A delivery is accounted for without previous key-values, so it retains them only if they are of a similar size.
     */
    private static final int MAX_SHARED_GROWTH = 3;

    private static final int MAX_DELIVERIES_PER_READ = 32;

    /**
     * A delivery that lacks the filters of its watch, or its previous key-values.
     *
     * @param heapBytes the size with both
     */
    private record Selection(Delivery delivery, WatchSpec spec, long heapBytes) {
        /** Returns the events, which another stream may have read meanwhile. Blocking I/O. */
        SharedEvents read(MvccStore store) {
            var shared = shared(delivery, spec);
            return shared != null ? shared : share(spec.select(delivery.events().list(), delivery.revision(), store));
        }

        /** Offers the selected events to the other streams. */
        SharedEvents share(List<Event> selected) {
            var events = new SharedEvents(selected);
            if (!spec.isFiltered()
                    && heapBytes <= MAX_SHARED_GROWTH * delivery.events().sizeBytes()) {
                delivery.events().withPrevKv = events;
            }
            return events;
        }
    }

    private final StreamContext stream;
    private boolean isLoading;

    /** The result of the last read, until its deliveries are sent. */
    private Map<Delivery, SharedEvents> loaded = Map.of();

    /** The memory for that result. */
    private long loadedBytes;

    LiveEventSender(StreamContext stream) {
        this.stream = stream;
    }

    /** Returns whether previous key-values are being read. No other response may be queued meanwhile. */
    boolean isLoading() {
        return isLoading;
    }

    /** Handles all deliveries that are ready, unless one of them has to wait for the store. */
    void sendReady() {
        if (isLoading) return;
        var buffer = stream.watchers().liveEvents;
        for (var delivery = buffer.peek(); delivery != null; delivery = buffer.peek()) {
            var watch = stream.watchers().withRegistration(delivery.number());
            // Without a registration, the watch is unsynced and will find these events in the history.
            if (watch != null) sendOrHold(watch, delivery);
            if (isLoading) return;
            buffer.remove();
        }
        releaseMemory();
    }

    private void sendOrHold(Watcher watch, Delivery delivery) {
        if (watch.state != Watcher.State.HOLDING) {
            send(watch, delivery);
        } else if (!stream.watchers().liveEvents.hold(watch, delivery)) {
            stream.watchers().fallBehind(watch, watch.next);
        }
    }

    private void send(Watcher watch, Delivery delivery) {
        long revision = delivery.revision();
        if (revision < watch.next) return;
        if (!stream.outgoing().hasCapacity()) {
            stream.watchers().fallBehind(watch, revision);
            return;
        }
        var spec = watch.spec;
        var events = loaded.isEmpty() ? shared(delivery, spec) : loaded.getOrDefault(delivery, shared(delivery, spec));
        long heapBytes = events != null ? events.heapBytes() : heapBytes(delivery, spec);
        if (heapBytes
                > stream.settings().responseShare(stream.settings().response().inMemoryBytes(), spec.fragment())) {
            stream.watchers().awaitLargeRevision(watch, revision);
            return;
        }
        if (events == null) {
            var selection = new Selection(delivery, spec, heapBytes);
            var selected = spec.selectCached(
                    delivery.events().list(), revision, stream.source().store().get());
            if (selected == null) {
                load(selection);
                return;
            }
            events = selection.share(selected);
        }
        watch.next = revision + 1;
        stream.outgoing().addEvents(watch, revision, events);
    }

    /** Returns the events for this watch if they exist already. */
    private static @Nullable SharedEvents shared(Delivery delivery, WatchSpec spec) {
        if (spec.isFiltered()) return null;
        return spec.prevKv() ? delivery.events().withPrevKv : delivery.events();
    }

    private long heapBytes(Delivery delivery, WatchSpec spec) {
        return spec.heapBytes(
                delivery.events().list(),
                delivery.revision(),
                stream.source().store().get());
    }

    /** Reads the previous key-values of the first ready delivery, and of as many others as fill half of the queue. */
    private void load(Selection first) {
        releaseMemory();
        long maxBytes = stream.settings().fairShare(stream.settings().queue().bytes()) / 2;
        var selections = new ArrayList<>(List.of(first));
        loadedBytes = first.heapBytes();
        for (var delivery : stream.watchers().liveEvents.following(MAX_DELIVERIES_PER_READ - 1)) {
            var watch = stream.watchers().withRegistration(delivery.number());
            if (watch == null || watch.state == Watcher.State.HOLDING || !watch.spec.prevKv()) continue;
            long heapBytes = heapBytes(delivery, watch.spec);
            if (loadedBytes + heapBytes > maxBytes) break;
            loadedBytes += heapBytes;
            selections.add(new Selection(delivery, watch.spec, heapBytes));
        }
        stream.settings().budget().acquire(loadedBytes);
        isLoading = true;
        var source = stream.source();
        var read =
                CompletableFuture.supplyAsync(() -> source.read(store -> read(selections, store)), source.blocking());
        stream.actor().pipeToSelf(read, Loaded::new);
    }

    private static Map<Delivery, SharedEvents> read(List<Selection> selections, MvccStore store) {
        var events = new HashMap<Delivery, SharedEvents>();
        for (var selection : selections) events.put(selection.delivery(), selection.read(store));
        return events;
    }

    void onLoaded(Loaded result) {
        if (result.events() == null) {
            throw new IllegalStateException("previous key-values could not be read", result.failure());
        }
        isLoading = false;
        loaded = result.events();
    }

    void releaseMemory() {
        if (loadedBytes > 0) stream.settings().budget().release(loadedBytes);
        loadedBytes = 0;
        loaded = Map.of();
    }
}
