package io.actd.actors.api;

import io.actd.protocol.EtcdError;
import org.jspecify.annotations.Nullable;

/**
 * Whether a member serves, and why not. Calls, health checks and the responses to peers all read this one value.
 *
 * @param caughtUp whether the member has applied everything that was committed before it started
 * @param notReadyReason why it is not safe yet to restart the next member of a rollout; empty if it is safe
 * @param storeFault null if the store can be used
 * @param shortage null unless the member is out of service for lack of space
 * @param awaitsHandover whether a stopping member waits for other members to take over its vote
 * @param degradation null unless the clients would be much better served by the other members
 * @param hung whether the store has made no progress for so long that the member does not count as alive
 */
public record ServiceStatus(
        Phase phase,
        boolean caughtUp,
        String notReadyReason,
        @Nullable StoreFault storeFault,
        @Nullable SpaceShortage shortage,
        boolean awaitsHandover,
        @Nullable Degradation degradation,
        boolean hung) {
    /** The status of a member that has just been created. */
    public static final ServiceStatus INITIAL =
            new ServiceStatus(Phase.JOINING, false, "", null, null, false, null, false);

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

    /** Why a store cannot be used (ADR 25). */
    public enum StoreFault {
        /** The next entry needs a damaged record. */
        AWAITS_REPAIR,
        /** The key index was freed for that of a snapshot. */
        AWAITS_INSTALL,
        /** Only a snapshot can make it usable. */
        CORRUPT
    }

    /**
     * Why the clients should leave a member that still runs (ADR 26).
     *
     * @param reason for example {@code its store is far behind}
     */
    public record Degradation(String reason) {
        /** Returns the text of the error for clients and health checks. */
        public String message() {
            return "actd: this member is degraded, because " + reason + ": use another member";
        }
    }

    /** Returns whether the member rejects its clients, or sends them to the other members. */
    public boolean isOutOfService() {
        return error() != null || degradation != null;
    }

    /** Returns the error for clients while the member is out of service; otherwise null. */
    public @Nullable EtcdError error() {
        if (storeFault == StoreFault.AWAITS_INSTALL) return EtcdError.INSTALLING_SNAPSHOT;
        if (storeFault != null) return EtcdError.STORE_CORRUPT;
        return shortage == null ? null : EtcdError.MEMBER_NO_SPACE;
    }

    public ServiceStatus withPhase(Phase next) {
        return new ServiceStatus(
                next, caughtUp, notReadyReason, storeFault, shortage, awaitsHandover, degradation, hung);
    }

    public ServiceStatus asCaughtUp() {
        return new ServiceStatus(phase, true, notReadyReason, storeFault, shortage, awaitsHandover, degradation, hung);
    }

    public ServiceStatus withNotReadyReason(String reason) {
        return new ServiceStatus(phase, caughtUp, reason, storeFault, shortage, awaitsHandover, degradation, hung);
    }

    public ServiceStatus withStoreFault(@Nullable StoreFault fault) {
        return new ServiceStatus(phase, caughtUp, notReadyReason, fault, shortage, awaitsHandover, degradation, hung);
    }

    public ServiceStatus withShortage(@Nullable SpaceShortage found) {
        return new ServiceStatus(phase, caughtUp, notReadyReason, storeFault, found, awaitsHandover, degradation, hung);
    }

    public ServiceStatus withAwaitsHandover(boolean waits) {
        return new ServiceStatus(phase, caughtUp, notReadyReason, storeFault, shortage, waits, degradation, hung);
    }

    public ServiceStatus withDegradation(@Nullable Degradation found, boolean hangs) {
        return new ServiceStatus(phase, caughtUp, notReadyReason, storeFault, shortage, awaitsHandover, found, hangs);
    }
}
