package io.actd.actors.raft;

import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.applier.PendingResponses;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import java.util.ArrayList;
import java.util.List;

/**
 * Batches proposals for the Raft core: those that are in the mailbox together form one batch. While no leader is known,
 * up to {@link #MAX_HELD} proposals are held.
 */
final class RequestBatcher {
    static final int MAX_HELD = 4096;

    private final PendingResponses pending;
    private final MemberMetrics metrics;
    private List<CommandPayload> proposals = new ArrayList<>();

    /** Proposals to add to the batch on the next tick. */
    private final List<CommandPayload> deferred = new ArrayList<>();

    RequestBatcher(PendingResponses pending, MemberMetrics metrics) {
        this.pending = pending;
        this.metrics = metrics;
    }

    void add(CommandPayload command) {
        proposals.add(command);
    }

    /** Holds a proposal until a leader is known (spec LM-1). */
    void hold(CommandPayload command) {
        pending.markUnsubmitted(command.requestId());
        if (proposals.size() < MAX_HELD) proposals.add(command);
        else reject(command, EtcdError.TOO_MANY_REQUESTS);
    }

    /**
     * Requeues a proposal that is in no log and not in flight to a leader. It waits for the next {@link #tick}, because
     * immediate retries against a full send queue would keep this actor spinning.
     */
    void defer(CommandPayload command) {
        pending.markUnsubmitted(command.requestId());
        deferred.add(command);
    }

    void tick() {
        proposals.addAll(deferred);
        deferred.clear();
    }

    void reject(CommandPayload command, EtcdError error) {
        metrics.count(MemberCounter.PROPOSALS_FAILED, 1);
        pending.complete(command.requestId(), Outcome.failure(error));
    }

    /** Empties the batch. Returns the proposals whose callers still wait, which count as submitted in {@code term}. */
    List<Payload> takeProposals(long term) {
        List<Payload> taken = new ArrayList<>(proposals.size());
        for (var command : proposals) {
            if (pending.trySubmit(command.requestId(), term)) taken.add(command);
        }
        proposals = new ArrayList<>(taken.size());
        return taken;
    }

    /**
     * Fails the batched proposals received before {@code cutoffNanos}, which are then never submitted. Returns their
     * number.
     */
    int expireProposals(long cutoffNanos, EtcdError error) {
        int before = proposals.size();
        proposals.removeIf(command -> pending.expire(command.requestId(), cutoffNanos, error));
        return before - proposals.size();
    }

    boolean hasBatch() {
        return !proposals.isEmpty();
    }
}
