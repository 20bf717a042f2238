package io.actd.actors.api;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.state.StateMachine;
import java.util.concurrent.Executor;

/** Gives access to the applied state. Thread-safe. */
public interface ReadApi extends StatusApi {
    /** The applied state: serializable reads may use it at any time. */
    StateMachine state();

    /** Runs the task once everything committed before this call is applied here (spec RG-1, RG-3). */
    void linearizableRead(ReadTask task);

    /** Whether this member is a learner, according to the applied state. */
    default boolean isLearner() {
        var learners = state().membership().learners();
        return !learners.isEmpty() && learners.contains(memberId());
    }

    /** Runs reads that block, such as hashes and histories. */
    Executor blockingExecutor();

    /** Reads the parts of long answers, a few at a time, so that clients that list everything leave room for the others. */
    default Executor listExecutor() {
        return blockingExecutor();
    }

    /** The memory limits of this member: take from them before holding data that a client asked for. */
    MemoryBudgets memory();

    /** Calls {@code callback} once rows below the compacted revision are removed and that is durable (spec C-3). */
    void afterCompaction(Runnable callback);

    /** Calls {@code callback}, which must not take long, once everything applied by now is in the store on disk. */
    void afterFlush(Runnable callback);
}
