package io.actd.persistence.state;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.ReadCompactedException;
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

    /** See {@link StateMachine#read}. */
    <T> T read(Function<? super AppliedState, T> read) {
        while (true) {
            var used = state;
            long compacted = used.store.compactedRevision();
            try {
                return read.apply(used);
            } catch (BackendClosedException e) {
                if (used == state) throw e;
            } catch (ReadCompactedException e) {
                if (used.store.compactedRevision() == compacted)
                    throw new IllegalStateException("a record is missing", e);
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
