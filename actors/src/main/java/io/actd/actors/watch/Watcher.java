package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Delivery;
import io.actd.persistence.mvcc.MvccStore;
import java.util.ArrayDeque;

/** One watch and its progress. Confined to its stream. */
final class Watcher {
    /** Where a watch gets its events from. */
    enum State {
        /** Waits for its registration at the hub; everything below {@link #next} was sent. */
        JOINING,
        /** Buffers live events until the history up to {@link #joinedAt} is sent. */
        HOLDING,
        /** Synced: sends live events immediately. */
        LIVE,
        /** Unsynced: gets no live events, and reads history. */
        LAGGING,
        /** Gets no more events. */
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
    /**
     * The lowest revision from which a client would resume the watch, given the responses so far. After a response
     * without events, some clients resume at the revision of its header, and not at the next one. It is 0 if the client
     * may watch "from now on" again.
     */
    long resumeRevision;

    /** The revision in the header of its last response with events. No progress notification may name a lower one. */
    long sentRevision;
    /** The number of its registration at the hub; valid unless LAGGING or CANCELED. */
    long registration;
    /** Whether the created response was sent, which precedes all others (spec W-7). */
    boolean announced;
    /** Last revision published before live events begin; valid if HOLDING. */
    long joinedAt;
    /** No event was sent since the last progress tick (spec W-21). */
    boolean idle = true;
    /** A progress notification is due as soon as the hub reports its revision. */
    boolean progressDue;

    Watcher(WatchSpec spec, int keyBytes) {
        this.spec = spec;
        this.keyBytes = keyBytes;
        this.next = spec.startRevision();
    }

    /**
     * Returns the revision for the header of a cancellation, which must not be ahead of the events that were sent (spec
     * W-16).
     */
    long cancelRevision(long storeRevision) {
        return state == State.LIVE ? storeRevision : Math.min(storeRevision, next - 1);
    }

    /**
     * Returns whether exactly the events up to this revision were sent, and the watch does not begin at a later one
     * (spec W-22). A watch that has just read the history may be ahead of the hub, because the store has a revision
     * first.
     */
    boolean isCompleteAt(long published) {
        return state == State.LIVE && spec.startRevision() <= published && sentRevision <= published;
    }

    /**
     * Returns whether the client may have seen changes that a recovery has lost (spec W-41). That includes the first
     * lost revision, because some clients resume at the last revision that they know, and not at the next one.
     */
    boolean startsAtLostRevision(MvccStore store) {
        return next == spec.startRevision() && store.jumps().isLost(next);
    }

    /** Returns whether a watch from this revision could continue after the compaction, without loss (spec W-39). */
    boolean isUnaffectedByCompaction(MvccStore store, long fromRevision, long compactedRevision) {
        return spec.range().isSingle() && store.isUnchanged(spec.range().key(), fromRevision, compactedRevision);
    }

    /**
     * Returns whether the client would miss nothing if it had to resume the watch on another stream now (spec W-40).
     */
    boolean isResumable(MvccStore store) {
        if (resumeRevision == 0 || store.jumps().isLost(resumeRevision)) return false;
        long compacted = store.compactedRevision();
        return resumeRevision >= compacted
                || (!store.isIndexReleased() && isUnaffectedByCompaction(store, resumeRevision, compacted));
    }
}
