package io.actd.actors.corruption;

import io.actd.actors.peer.PeerMessage.HashRequest;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.IncrementalHash;
import io.actd.statemachine.StateMachine;
import org.jspecify.annotations.Nullable;

/** Computes the hashes of this member's store, one at a time and in small steps. */
final class StoreHasher {
    /** The result of {@link #lookUp}. */
    sealed interface Lookup {}

    record Known(int hash) implements Lookup {}

    enum Unknown implements Lookup {
        /** The hash may become available later. */
        PENDING,
        /** The hash will never be available, because the store was compacted further. */
        COMPACTED
    }

    /** Hashing a store takes about this many steps, subject to the step size limits below. */
    private static final long STEPS = 4000;

    private static final long MIN_STEP_BYTES = 256 << 10;
    private static final long MAX_STEP_BYTES = 4 << 20;

    /** A hash that was just computed. */
    record Result(long revision, long compactedRevision, int hash) {
        boolean satisfies(HashRequest request) {
            return request.revision() == revision && request.compactedRevision() == compactedRevision;
        }
    }

    private final StateMachine state;
    private @Nullable IncrementalHash run;
    private long revision;
    private long compactedRevision;

    StoreHasher(StateMachine state) {
        this.state = state;
    }

    /** Returns the hash that a compaction recorded, or {@link Unknown} if there is none. */
    Lookup lookUp(HashRequest request) {
        var store = state.store();
        var lookUp = store.compactionHash(request.revision());
        if (lookUp.isPresent() && lookUp.get().compactRevision() == request.compactedRevision())
            return new Known(lookUp.get().hash());
        // A compaction to exactly that revision records the hash when it finishes.
        long now = store.compactedRevision();
        return now <= request.compactedRevision() || now == request.revision() ? Unknown.PENDING : Unknown.COMPACTED;
    }

    /** Starts to compute this hash, if the store has reached that state and no other hash is running. */
    void start(HashRequest request) {
        var store = state.store();
        boolean possible =
                store.compactedRevision() == request.compactedRevision() && store.revision() >= request.revision();
        if (run != null || !possible) return;
        revision = request.revision();
        compactedRevision = request.compactedRevision();
        run = store.incrementalHash(revision, compactedRevision);
    }

    boolean isRunning() {
        return run != null;
    }

    /** Hashes for a few milliseconds; returns null until the hash is complete. Blocking I/O. */
    @Nullable
    Result step() {
        var current = run;
        if (current == null) return null;
        run = null; // unless there is more to read
        try {
            if (current.step(
                    Math.clamp(state.maintenance().dbSizeInUseBytes() / STEPS, MIN_STEP_BYTES, MAX_STEP_BYTES))) {
                run = current;
                return null;
            }
            var hash = current.value();
            return hash.isPresent() ? new Result(revision, compactedRevision, hash.getAsInt()) : null;
        } catch (BackendClosedException e) {
            return null; // the store was replaced
        }
    }
}
