package io.actd.actors.api;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.ResponseHeader;
import io.actd.statemachine.StateView;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/** Gives access to the member's IDs, its Raft status and its applied state. Thread-safe. */
public interface ReadApi {
    /** Returns the applied state: serializable reads may use it at any time. */
    StateView state();

    /**
     * Runs the task once everything committed before this call is applied locally (spec RG-1, RG-3). The task is
     * rejected with {@link EtcdError#TOO_MANY_REQUESTS} if too many reads are waiting, with {@link EtcdError#TIMEOUT}
     * if no leader confirms it within the request timeout, and with {@link EtcdError#STOPPED} if the member has already
     * stopped.
     */
    void linearizableRead(ReadTask task);

    /** Returns whether this member is a learner, according to the applied state. */
    default boolean isLearner() {
        var learners = state().membership().learners();
        return !learners.isEmpty() && learners.contains(memberId());
    }

    /** Returns whether this member is a learner that serves all requests. */
    default boolean isReplica() {
        return state().members().isReplica(memberId());
    }

    /** Returns whether this member is a learner that rejects most requests, as in etcd (spec M-14). */
    default boolean isManualLearner() {
        return isLearner() && !state().members().rules().hasReplicas();
    }

    /** Returns whether this member serves, and why not. */
    ServiceStatus serviceStatus();

    /** Returns the error for clients while this member is out of service; otherwise null. */
    default @Nullable EtcdError serviceError() {
        return serviceStatus().error();
    }

    /** Runs {@code listener}, which must not block, whenever the {@link Fitness} of this member has changed. */
    default void onFitnessChanged(Runnable listener) {}

    /** Returns the executor for blocking reads, such as hashes and MVCC history. */
    Executor blockingExecutor();

    /** Returns this member's memory budgets. Reserve from them before buffering data for a client. */
    MemoryBudgets memory();

    /**
     * Completes on an actor's thread once the records below the compacted revision are durably removed (spec C-3). Like
     * {@link #afterFlush}, it fails with the error {@code STOPPED} if the member has already stopped.
     */
    CompletionStage<Done> afterCompaction();

    /**
     * Completes on an actor's thread once everything applied so far is flushed to the backend, or the store is corrupt.
     */
    CompletionStage<Done> afterFlush();

    long memberId();

    long clusterId();

    /** Returns the status that the Raft node has last published, which may be out of date already. */
    RaftStatus status();

    /** Returns a response header with the given revision and this member's ids and term (spec H-1). */
    ResponseHeader header(long revision);
}
