package io.actd.actors.applier;

import io.actd.actors.api.Problem;
import io.actd.statemachine.StateView;
import org.jspecify.annotations.Nullable;

/**
 * Why the store cannot be used (ADR 25). Only the {@link Applier} writes it, and any thread may read it.
 *
 * <p>A message would publish it too late: the calls that the applier completes next must already see the change.
 */
public final class StoreFault {
    private volatile @Nullable Problem found;

    /**
     * Returns the current fault of this state, or null. Any thread may find the store corrupt, and nothing may be
     * served from it while the applier has not heard of that.
     */
    public @Nullable Problem of(StateView state) {
        return state.isCorrupt() ? Problem.CORRUPT : found;
    }

    /** Returns the fault that the applier has found, or null. */
    @Nullable
    Problem found() {
        return found;
    }

    void set(@Nullable Problem fault) {
        found = fault;
    }
}
