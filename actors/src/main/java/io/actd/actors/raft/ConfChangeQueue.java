package io.actd.actors.raft;

import io.actd.actors.api.MemberChange;
import io.actd.actors.applier.PendingResponses;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.raft.Raft;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Membership changes waiting to be proposed. The Raft core accepts one at a time (spec M-6), and none while no leader
 * is known. Holds at most {@link #MAX_WAITING} changes, each for at most the request timeout.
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

    /** Removes and returns the next change to propose; null if there is none or it was rejected. */
    @Nullable
    ConfChangeProposal next(Raft raft) {
        var next = waiting.poll();
        if (next == null) return null;
        EtcdError error = null;
        if (next.change() instanceof MemberChange.Promote promote) error = checkPromotion(raft, promote.memberId());
        if (next.change() instanceof MemberChange.Automatic(var change, long term)
                && term != 0
                && (term != raft.currentTerm() || raft.leader() != self)) {
            error = EtcdError.LEADER_CHANGED;
        }
        if (error == null) return next;
        reject(next, error);
        return null;
    }

    /**
     * Returns the error that prevents this promotion, or null. As a voter, a lagging learner would delay commits until
     * it has caught up (spec M-10). Unknown members are rejected here, or at the latest when the change is applied.
     */
    private @Nullable EtcdError checkPromotion(Raft raft, long memberId) {
        var leaderMatch = raft.matchIndex(self);
        if (leaderMatch.isEmpty()) {
            return EtcdError.LEADER_CHANGED; // this member was the leader when the request arrived
        }
        var learnerMatch = raft.matchIndex(memberId);
        if (learnerMatch.isEmpty()) return EtcdError.MEMBER_NOT_FOUND;
        return learnerMatch.getAsLong() < leaderMatch.getAsLong() * 0.9 ? EtcdError.LEARNER_NOT_READY : null;
    }

    /** Returns a change that the Raft core did not accept to the head of the queue. */
    void putBack(ConfChangeProposal change) {
        waiting.addFirst(change);
    }

    void reject(ConfChangeProposal change, EtcdError error) {
        if (change.requestId() != 0) pending.complete(change.requestId(), Outcome.failure(error));
    }

    /** Fails the changes received before {@code cutoffNanos}, which are in no log, and returns their number. */
    int expire(long cutoffNanos, EtcdError error) {
        int before = waiting.size();
        waiting.removeIf(change -> change.requestId() == 0
                ? change.receivedNanos() - cutoffNanos < 0
                : pending.expire(change.requestId(), cutoffNanos, error));
        return before - waiting.size();
    }
}
