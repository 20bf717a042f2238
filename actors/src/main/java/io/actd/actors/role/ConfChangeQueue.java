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
        else reject(change, EtcdError.TOO_MANY_REQUESTS);
    }

    /** The next change to propose; null if none waits, or if the next one was refused. */
    @Nullable
    ConfChangeProposal next(Raft raft) {
        var next = waiting.poll();
        if (next == null || !(next.change() instanceof MemberChange.Promote promote)) return next;
        var error = checkPromotion(raft, promote.memberId());
        if (error == null) return next;
        reject(next, error);
        return null;
    }

    /**
     * Why this member may not be promoted, null if it may. As a voter, a learner that lags would hold up commits until
     * it has caught up (spec M-10). Unknown members are refused here, or at the latest when the change is applied.
     */
    private @Nullable EtcdError checkPromotion(Raft raft, long memberId) {
        var leaderMatch = raft.matchIndex(self);
        if (leaderMatch.isEmpty()) return EtcdError.LEADER_CHANGED; // this member led when the client asked
        var learnerMatch = raft.matchIndex(memberId);
        if (learnerMatch.isEmpty()) return EtcdError.MEMBER_NOT_FOUND;
        return learnerMatch.getAsLong() < leaderMatch.getAsLong() * 0.9 ? EtcdError.LEARNER_NOT_READY : null;
    }

    /** Puts back a change that the rules did not take. It is the next to be proposed. */
    void putBack(ConfChangeProposal change) {
        waiting.addFirst(change);
    }

    void reject(ConfChangeProposal change, EtcdError error) {
        if (change.requestId() != 0) pending.complete(change.requestId(), Outcome.failure(error));
    }

    /** Refuses the changes requested before that moment, and returns how many. They are in no log. */
    int expire(long cutoffNanos, EtcdError error) {
        int before = waiting.size();
        waiting.removeIf(change -> change.requestId() == 0
                ? change.receivedNanos() - cutoffNanos < 0
                : pending.expire(change.requestId(), cutoffNanos, error));
        return before - waiting.size();
    }
}
