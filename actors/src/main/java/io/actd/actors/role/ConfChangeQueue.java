package io.actd.actors.role;

import io.actd.actors.api.MemberChange;
import io.actd.actors.applier.PendingResponses;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.raft.Raft;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Membership changes that wait for their turn. The rules take one at a time (spec M-6), and none while no leader is
 * known. Holds at most {@link #MAX_WAITING} changes, each no longer than the request timeout T.
 */
final class ConfChangeQueue {
    static final int MAX_WAITING = 64;

    private final PendingResponses pending;
    private final long self;
    private final ArrayDeque<ConfChangeProposal> waiting = new ArrayDeque<>();

    ConfChangeQueue(PendingResponses pending, long self) {
        this.pending = pending;
        this.self = self;
    }

    void add(ConfChangeProposal change) {
        if (waiting.size() < MAX_WAITING) waiting.add(change);
        else refuse(change, EtcdError.TOO_MANY_REQUESTS);
    }

    /** The next change to propose; null if none waits, or if the next one was refused. */
    @Nullable
    ConfChangeProposal next(Raft rules) {
        var next = waiting.poll();
        if (next == null || !(next.change() instanceof MemberChange.Promote promote)) return next;
        var refusal = promotionRefusal(rules, promote.memberId());
        if (refusal == null) return next;
        refuse(next, refusal);
        return null;
    }

    /**
     * Why this member may not be promoted, null if it may. As a voter, a learner that lags would hold up commits until
     * it has caught up (spec M-10). Unknown members are refused here, or at the latest when the change is applied.
     */
    private @Nullable EtcdError promotionRefusal(Raft rules, long memberId) {
        var own = rules.matchIndex(self);
        if (own.isEmpty()) return EtcdError.LEADER_CHANGED; // this member led when the client asked
        var learner = rules.matchIndex(memberId);
        if (learner.isEmpty()) return EtcdError.MEMBER_NOT_FOUND;
        return learner.getAsLong() < own.getAsLong() * 0.9 ? EtcdError.LEARNER_NOT_READY : null;
    }

    /** Puts back a change that the rules did not take. It is the next to be proposed. */
    void putBack(ConfChangeProposal change) {
        waiting.addFirst(change);
    }

    void refuse(ConfChangeProposal change, EtcdError refusal) {
        if (change.requestId() != 0) pending.complete(change.requestId(), Outcome.refused(refusal));
    }

    /** Refuses the changes requested before that moment, and returns how many. They are in no log. */
    int expire(long askedBeforeNanos, EtcdError refusal) {
        int before = waiting.size();
        waiting.removeIf(change -> change.requestId() == 0
                ? change.askedNanos() - askedBeforeNanos < 0
                : pending.expire(change.requestId(), askedBeforeNanos, refusal));
        return before - waiting.size();
    }
}
