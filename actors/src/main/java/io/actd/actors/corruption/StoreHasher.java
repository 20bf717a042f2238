package io.actd.actors.corruption;

import io.actd.actors.peer.PeerMessage.HashWanted;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.IncrementalHash;
import io.actd.persistence.state.StateMachine;
import org.jspecify.annotations.Nullable;

/** Computes the hashes of this member's store, one at a time and in small steps. */
final class StoreHasher {
    /** The hash of the store at a revision, or why there is none. */
    sealed interface Answer {}

    record Known(int hash) implements Answer {}

    enum Unknown implements Answer {
        /** There may be one later: ask again. */
        YET,
        /** There will never be one: compactions went past that revision. */
        FOR_EVER
    }

    /** Reading a store takes about this many steps, unless they would be shorter or longer than the limits below. */
    private static final long STEPS = 4000;

    private static final long SHORTEST_STEP_BYTES = 256 << 10;
    private static final long LONGEST_STEP_BYTES = 4 << 20;

    /** A hash that was just computed. */
    record Taken(long revision, long compactedRevision, int hash) {
        boolean answers(HashWanted wanted) {
            return wanted.revision() == revision && wanted.compactedRevision() == compactedRevision;
        }
    }

    private final StateMachine state;
    private @Nullable IncrementalHash run;
    private long revision;
    private long compactedRevision;

    StoreHasher(StateMachine state) {
        this.state = state;
    }

    /** The hash that a compaction left behind; {@link Unknown} if there is none. */
    Answer kept(HashWanted wanted) {
        var store = state.store();
        var kept = store.compactionHash(wanted.revision());
        if (kept.isPresent() && kept.get().compactRevision() == wanted.compactedRevision())
            return new Known(kept.get().hash());
        // A compaction to exactly that revision leaves the hash when it has finished.
        long now = store.compactedRevision();
        return now <= wanted.compactedRevision() || now == wanted.revision() ? Unknown.YET : Unknown.FOR_EVER;
    }

    /** Begins to compute this hash, if the store is at that point and no other hash is under way. */
    void begin(HashWanted wanted) {
        var store = state.store();
        boolean possible =
                store.compactedRevision() == wanted.compactedRevision() && store.revision() >= wanted.revision();
        if (run != null || !possible) return;
        revision = wanted.revision();
        compactedRevision = wanted.compactedRevision();
        run = store.incrementalHash(revision, compactedRevision);
    }

    boolean isUnderWay() {
        return run != null;
    }

    /** Reads on for some milliseconds; null until the hash is complete. Blocking I/O. */
    @Nullable
    Taken step() {
        var current = run;
        if (current == null) return null;
        run = null; // unless there is more to read
        try {
            if (current.step(Math.clamp(state.dbSizeInUseBytes() / STEPS, SHORTEST_STEP_BYTES, LONGEST_STEP_BYTES))) {
                run = current;
                return null;
            }
            var hash = current.value();
            return hash.isPresent() ? new Taken(revision, compactedRevision, hash.getAsInt()) : null;
        } catch (BackendClosedException e) {
            return null; // the store was replaced
        }
    }
}
