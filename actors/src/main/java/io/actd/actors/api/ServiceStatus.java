package io.actd.actors.api;

import io.actd.protocol.EtcdError;
import org.jspecify.annotations.Nullable;

/**
 * Whether a member serves, and why not. Calls, health checks and the responses to peers all read this one value.
 *
 * <p>Only the {@code Member} publishes it. The fault of the store is not published with it, but looked up whenever the
 * status is read, so that it takes effect immediately.
 *
 * @param caughtUp whether the member has applied everything that was committed before it started
 * @param notReadyReason why it is not safe yet to restart the next member of a rollout; empty if it is safe
 * @param storeFault why the store cannot be used (ADR 25), or null. The fitness shows a change a moment later
 * @param awaitsHandover whether a stopping member waits for other members to take over its vote
 */
public record ServiceStatus(
        Phase phase,
        boolean caughtUp,
        String notReadyReason,
        @Nullable Problem storeFault,
        boolean awaitsHandover,
        Fitness fitness) {
    /** The status of a member that has just been created. */
    public static final ServiceStatus INITIAL = new ServiceStatus(Phase.JOINING, false, "", null, false, Fitness.WELL);

    /** The phases of a member's life cycle. */
    public enum Phase {
        /** It has no member ID yet, and looks for its cluster. */
        JOINING,
        /** It loads its WAL and its store. */
        OPENING,
        /** It takes part in Raft, but serves no clients yet. */
        CATCHING_UP,
        /** It serves clients. */
        SERVING,
        /** It keeps its log and its vote, and rejects calls until its store is repaired or replaced. */
        AWAITING_STORE,
        /** It is about to exit, and still completes the calls of its clients. */
        STOPPING
    }

    /** Returns the error for clients while a fault of this member keeps its store out of date; otherwise null. */
    public @Nullable EtcdError error() {
        var fault = storeFault != null ? storeFault : fitness.find(Problem::isFault);
        return fault == null ? null : fault.error();
    }

    public ServiceStatus withPhase(Phase next) {
        return new ServiceStatus(next, caughtUp, notReadyReason, storeFault, awaitsHandover, fitness);
    }

    public ServiceStatus asCaughtUp() {
        return new ServiceStatus(phase, true, notReadyReason, storeFault, awaitsHandover, fitness);
    }

    public ServiceStatus withNotReadyReason(String reason) {
        return new ServiceStatus(phase, caughtUp, reason, storeFault, awaitsHandover, fitness);
    }

    public ServiceStatus withStoreFault(@Nullable Problem fault) {
        return new ServiceStatus(phase, caughtUp, notReadyReason, fault, awaitsHandover, fitness);
    }

    public ServiceStatus withAwaitsHandover(boolean waits) {
        return new ServiceStatus(phase, caughtUp, notReadyReason, storeFault, waits, fitness);
    }

    public ServiceStatus withFitness(Fitness found) {
        return new ServiceStatus(phase, caughtUp, notReadyReason, storeFault, awaitsHandover, found);
    }
}
