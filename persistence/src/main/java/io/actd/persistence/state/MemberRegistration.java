package io.actd.persistence.state;

import io.actd.protocol.api.Member;
import org.jspecify.annotations.Nullable;

/**
 * Facts about a member that clients are not told (ADR 8).
 *
 * @param disk the only disk that may use this member's id; 0 while the cluster waits for it, null if the log does not name it
 * @param autoPromote a learner that is to become a voter as soon as it has caught up, because it replaces a voter
 */
record MemberRegistration(@Nullable Long disk, boolean autoPromote) {
    static final MemberRegistration DEFAULT = new MemberRegistration(null, false);
    /** The seat of a member that was added and has not been started yet. */
    static final MemberRegistration AWAITING_DISK = new MemberRegistration(0L, false);

    /** Whether the member counts as a voter. Until its disk is known it does not, so that the others can commit without it. */
    boolean isVoter(Member member) {
        return !member.getIsLearner() && !isAwaitingDisk();
    }

    boolean isAwaitingDisk() {
        return disk != null && disk == 0;
    }
}
