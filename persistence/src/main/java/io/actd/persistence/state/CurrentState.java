package io.actd.persistence.state;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import java.util.function.Function;

/**
 * The reference to the {@link AppliedState} in use, which installing a snapshot replaces. A read that began on the old
 * store either completes there, or is retried on the new one if the old backend was closed meanwhile. Thread-safe.
 */
final class CurrentState {
    private volatile AppliedState state;

    CurrentState(AppliedState state) {
        this.state = state;
    }

    AppliedState get() {
        return state;
    }

    /** Writer thread only. */
    void set(AppliedState newer) {
        state = newer;
    }

    /**
     * Runs a read, and retries it if its store was replaced.
     *
     * @throws BackendClosedException if the current store is closed
     */
    <T> T read(Function<AppliedState, T> read) {
        while (true) {
            var used = state;
            try {
                return read.apply(used);
            } catch (BackendClosedException e) {
                if (used == state) throw e;
            }
        }
    }

    /** Like {@link #read}, but fails with {@link EtcdError#STOPPED} if a stopping member has closed its store. */
    Outcome serve(Function<AppliedState, Outcome> read) {
        try {
            return read(read);
        } catch (BackendClosedException e) {
            return Outcome.failure(EtcdError.STOPPED);
        }
    }
}
