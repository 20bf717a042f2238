package io.actd.actors.watch;

import io.actd.actors.watch.Watcher.State;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * The watches of one stream, and every change of their {@link Watcher.State}. Confined to that stream.
 *
 * <pre>
 *   JOINING → LIVE      it has been sent everything that the hub had published when it joined
 *   JOINING → HOLDING   it lacks at most a page of history; it becomes LIVE when it has read that
 *   any     → LAGGING   it lacks more, or its stream cannot keep up; it joins again when it has read all history
 * </pre>
 */
final class Watchers {
    final UnsyncedWatchers unsynced;
    final LiveEventBuffer liveEvents;

    private final WatchSettings settings;
    private final WatchResponseSink sink;
    private final ActorRef<WatchHub.Command> hub;
    private final ActorRef<WatchStream.Command> stream;
    private final Map<Long, Watcher> byId = new LinkedHashMap<>();
    /** The watches that are registered at the hub, by the number of their registration. */
    private final Map<Long, Watcher> joined = new HashMap<>();

    /** [volatile] Monotonic: a server-assigned ID is never reused (spec W-4). */
    private long nextId;

    private long nextRegistration;
    private int reportedWatches;
    private int reportedSlow;

    Watchers(WatchStream.Dependencies dependencies, ActorRef<WatchStream.Command> stream) {
        this.settings = dependencies.settings();
        this.sink = dependencies.sink();
        this.hub = dependencies.hub();
        this.stream = stream;
        this.unsynced = new UnsyncedWatchers(settings);
        this.liveEvents = new LiveEventBuffer(settings);
    }

    /** Returns all watches, as a view that follows later changes. */
    Collection<Watcher> all() {
        return byId.values();
    }

    @Nullable
    Watcher withId(long id) {
        return byId.get(id);
    }

    /**
     * Returns the watch with this registration, or null if it has left the hub since, because it was canceled or has
     * fallen behind.
     */
    @Nullable
    Watcher withRegistration(long number) {
        return joined.get(number);
    }

    long unusedId() {
        while (byId.containsKey(nextId)) nextId++;
        return nextId++;
    }

    void add(Watcher watch) {
        byId.put(watch.spec.id(), watch);
        join(watch);
    }

    private void join(Watcher watch) {
        watch.state = State.JOINING;
        watch.registration = ++nextRegistration;
        joined.put(watch.registration, watch);
        hub.tell(new WatchHub.Join(stream, watch.registration, watch.spec.range()));
    }

    /**
     * Makes a watch live, or has it read history first, now that the hub delivers all events after the revision
     * {@code published} to it.
     */
    void onJoined(Watcher watch, long published) {
        if (watch.next > published) {
            watch.state = State.LIVE;
        } else if (published - watch.next < settings.page().revisions()) {
            watch.state = State.HOLDING;
            watch.joinedAt = published;
            unsynced.add(watch);
        } else {
            fallBehind(watch, watch.next);
        }
    }

    /** Makes a watch unsynced. It has been sent everything below the revision {@code from}. */
    void fallBehind(Watcher watch, long from) {
        leave(watch);
        watch.state = State.LAGGING;
        watch.next = Math.max(watch.next, from);
        unsynced.add(watch);
    }

    /** Makes a watch wait for the {@link LargeRevisionSender}, because this revision does not fit into memory. */
    void awaitLargeRevision(Watcher watch, long revision) {
        fallBehind(watch, revision);
        unsynced.addLarge(watch);
    }

    /**
     * Makes the joined watches unsynced. The hub has dropped all registrations of the stream, and has delivered nothing
     * from this revision on.
     */
    void onLagging(long from) {
        for (var watch : List.copyOf(joined.values())) {
            // The hub sent this before it handled the request of a watch that is still JOINING.
            if (watch.state == State.JOINING) continue;
            joined.remove(watch.registration); // the hub needs no Leave
            fallBehind(watch, watch.state == State.LIVE ? from : watch.next);
        }
    }

    /** Advances an unsynced watch that has been sent everything below the revision {@code next}. */
    void advance(Watcher watch, long next, long storeRevision) {
        watch.next = Math.max(watch.next, next);
        unsynced.remove(watch);
        if (watch.state == State.HOLDING && watch.next > watch.joinedAt) {
            watch.state = State.LIVE;
            liveEvents.add(liveEvents.takeHeld(watch));
        } else if (watch.state == State.LAGGING && watch.next > storeRevision) {
            join(watch);
        } else {
            unsynced.add(watch); // at the back of the queue, so that the watches take turns
        }
    }

    void cancel(Watcher watch) {
        leave(watch);
        unsynced.remove(watch);
        byId.remove(watch.spec.id());
        watch.state = State.CANCELED;
        sink.onReleased(watch.keyBytes);
        sink.onCanceled(byId.size());
    }

    /** Stops the live events of a watch, and drops those that are held for it. */
    private void leave(Watcher watch) {
        if (joined.remove(watch.registration, watch)) hub.tell(new WatchHub.Leave(stream, watch.registration));
        liveEvents.takeHeld(watch);
    }

    /** Tells the hub the numbers for its metrics, if they have changed. */
    void reportCounts() {
        if (byId.size() == reportedWatches && unsynced.size() == reportedSlow) return;
        reportedWatches = byId.size();
        reportedSlow = unsynced.size();
        hub.tell(new WatchHub.WatcherCounts(stream, reportedWatches, reportedSlow));
    }
}
