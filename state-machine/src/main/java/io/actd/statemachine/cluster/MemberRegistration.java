package io.actd.statemachine.cluster;

import io.actd.protocol.api.Member;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of a member that are not exposed to clients (ADR 8).
 *
 * @param disk the only disk that may use this member's id; 0 while the cluster waits for it, null if the log does not
 *     record it
 * @param autoPromote true for a learner that replaces a voter, and is promoted as soon as it has caught up
 */
record MemberRegistration(@Nullable Long disk, boolean autoPromote) {
    static final MemberRegistration DEFAULT = new MemberRegistration(null, false);
    /** A member that was added and has not been started yet. */
    static final MemberRegistration AWAITING_DISK = new MemberRegistration(0L, false);

    /**
     * Returns whether the member counts as a voter. It does not until its disk is known, so that its peers can commit
     * without it.
     */
    boolean isVoter(Member member) {
        return !member.getIsLearner() && !isAwaitingDisk();
    }

    boolean isAwaitingDisk() {
        return disk != null && disk == 0;
    }
}
