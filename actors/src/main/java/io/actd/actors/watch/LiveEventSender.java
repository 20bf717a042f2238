package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Loaded;
import java.util.concurrent.CompletableFuture;

/**
 * Turns the live deliveries of one stream into responses: it applies the filters of each watch, and adds previous
 * key-values. If those are not cached, it has them read on another thread, and sends nothing else until they arrive.
 * Confined to its stream.
 */
final class LiveEventSender {
    /**
     * A delivery is accounted for without previous key-values, so it retains them only if they are of a similar size.
     */
    private static final int MAX_SHARED_GROWTH = 3;

    private final StreamContext stream;

    /** The memory for the {@link Loaded} that the stream waits for; 0 if there is none. */
    private long loadingBytes;

    LiveEventSender(StreamContext stream) {
        this.stream = stream;
    }

    /** Returns whether previous key-values are being read. No other response may be queued meanwhile. */
    boolean isLoading() {
        return loadingBytes > 0;
    }

    /** Handles all deliveries that are ready, unless one of them has to wait for the store. */
    void sendReady() {
        while (!isLoading()) {
            var delivery = stream.watchers().liveEvents.poll();
            if (delivery == null) return;
            var watch = stream.watchers().withRegistration(delivery.number());
            if (watch == null) continue; // an unsynced watch will find these events in the history
            if (watch.state != Watcher.State.HOLDING) {
                send(watch, delivery.revision(), delivery.events());
            } else if (!stream.watchers().liveEvents.hold(watch, delivery)) {
                stream.watchers().fallBehind(watch, watch.next);
            }
        }
    }

    private void send(Watcher watch, long revision, SharedEvents events) {
        if (revision < watch.next) return;
        if (!stream.outgoing().hasCapacity()) {
            stream.watchers().fallBehind(watch, revision);
            return;
        }
        var spec = watch.spec;
        var store = stream.source().store().get();
        var shared = spec.isFiltered() ? null : spec.prevKv() ? events.withPrevKv : events;
        long heapBytes = shared != null ? shared.heapBytes() : spec.heapBytes(events.list(), revision, store);
        if (heapBytes
                > stream.settings().responseShare(stream.settings().response().inMemoryBytes(), spec.fragment())) {
            stream.watchers().awaitLargeRevision(watch, revision);
            return;
        }
        watch.next = revision + 1;
        if (shared != null) {
            stream.outgoing().addEvents(watch, revision, shared);
            return;
        }
        var selected = spec.selectCached(events.list(), revision, store);
        if (selected == null) {
            load(watch, revision, events, heapBytes);
            return;
        }
        var own = new SharedEvents(selected);
        if (!spec.isFiltered() && heapBytes <= MAX_SHARED_GROWTH * events.sizeBytes()) events.withPrevKv = own;
        stream.outgoing().addEvents(watch, revision, own);
    }

    private void load(Watcher watch, long revision, SharedEvents events, long heapBytes) {
        loadingBytes = heapBytes;
        stream.settings().budget().acquire(heapBytes);
        var read = CompletableFuture.supplyAsync(
                () -> stream.source().read(store -> watch.spec.select(events.list(), revision, store)),
                stream.source().blocking());
        stream.actor().pipeToSelf(read, (selected, failure) -> new Loaded(watch, revision, selected, failure));
    }

    void onLoaded(Loaded loaded) {
        releaseMemory();
        if (loaded.events() == null) {
            throw new IllegalStateException("previous key-values could not be read", loaded.failure());
        }
        stream.outgoing().addEvents(loaded.watch(), loaded.revision(), new SharedEvents(loaded.events()));
    }

    void releaseMemory() {
        stream.settings().budget().release(loadingBytes);
        loadingBytes = 0;
    }
}
