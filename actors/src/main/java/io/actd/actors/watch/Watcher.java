package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Delivery;
import java.util.ArrayDeque;

/** One watch and how far it has come. Confined to its stream. */
final class Watcher {
    /** Where a watch gets its events from. */
    enum State {
        /** Asked the hub for live events; everything below {@link #next} was sent. */
        JOINING,
        /** Gets live events, but keeps them until history up to {@link #joinedAt} was sent. */
        HOLDING,
        /** Gets live events and sends them at once: synced. */
        LIVE,
        /** Gets no live events and reads history: unsynced. */
        LAGGING,
        /** Cancelled. */
        CANCELED
    }

    final WatchSpec spec;
    /** Size of the key and the range end in the create request. */
    final int keyBytes;

    final ArrayDeque<Delivery> held = new ArrayDeque<>(0);
    State state = State.JOINING;
    /**
     * Lowest revision whose events may still be sent; monotonic. Events below it are dropped, whether they come live or
     * from history. So every event is sent exactly once (spec W-14).
     */
    long next;
    /** The hub's name for this registration; valid unless LAGGING or ENDED. */
    long registration;
    /** The client was told that the watch exists; nothing else is sent before (spec W-7). */
    boolean announced;
    /** Last revision published before live events begin; valid if HOLDING. */
    long joinedAt;
    /** No event was sent since the last progress tick (spec W-21). */
    boolean idle = true;
    /** A progress note is due as soon as the hub tells the revision. */
    boolean progressDue;

    Watcher(WatchSpec spec, int keyBytes) {
        this.spec = spec;
        this.keyBytes = keyBytes;
        this.next = spec.startRevision();
    }

    /** True if all events up to this revision were sent, and the watch does not begin at a later one (spec W-22). */
    boolean isCompleteAt(long published) {
        return state == State.LIVE && spec.startRevision() <= published;
    }
}
