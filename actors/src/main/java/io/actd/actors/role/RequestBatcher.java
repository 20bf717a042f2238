package io.actd.actors.role;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.applier.PendingResponses;
import io.actd.persistence.state.Command;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.raft.Payload;
import java.util.ArrayList;
import java.util.List;

/**
 * Gathers clients' requests for the rules. Requests that arrive in one turn become one batch. While no leader is known,
 * proposals are held, at most {@link #MAX_HELD} of them.
 */
final class RequestBatcher {
    static final int MAX_HELD = 4096;

    private final PendingResponses pending;
    private final MemberMetrics metrics;
    private boolean batchScheduled;
    private List<Payload> proposals = new ArrayList<>();
    private List<RaftNode.Read> reads = new ArrayList<>();
    private boolean hasRetriedReads;
    /** Proposals to be gathered with the next tick. */
    private final List<Command> deferred = new ArrayList<>();

    RequestBatcher(PendingResponses pending, MemberMetrics metrics) {
        this.pending = pending;
        this.metrics = metrics;
    }

    void add(Command command) {
        proposals.add(command);
    }

    void add(RaftNode.Read read) {
        reads.add(read);
    }

    /** Keeps a proposal until a leader is known (spec LM-1). */
    void hold(Command command) {
        pending.setProposalTerm(command.requestId(), 0);
        if (proposals.size() < MAX_HELD) proposals.add(command);
        else reject(command, EtcdError.TOO_MANY_REQUESTS);
    }

    /**
     * Takes back a proposal that is in no log and not on its way to a leader. It is gathered again only with the next
     * {@link #tick}: at once, a full queue to the leader would keep this actor busy.
     */
    void defer(Command command) {
        pending.setProposalTerm(command.requestId(), 0);
        deferred.add(command);
    }

    void tick() {
        proposals.addAll(deferred);
        deferred.clear();
    }

    /** Takes back a read that the leader did not confirm. */
    void retry(RaftNode.Read read) {
        reads.add(read);
        hasRetriedReads = true;
    }

    void reject(Command command, EtcdError error) {
        metrics.proposalFailed();
        pending.complete(command.requestId(), Outcome.failure(error));
    }

    /** Takes all gathered proposals, to be handed to the rules in this term. */
    List<Payload> takeProposals(long term) {
        var taken = proposals;
        for (var payload : taken) {
            if (payload instanceof Command command) pending.setProposalTerm(command.requestId(), term);
        }
        proposals = new ArrayList<>(taken.size());
        return taken;
    }

    /**
     * Takes the gathered reads, to be asked in this term. Refuses reads that were asked in another term before: the
     * leader has changed (spec RG-3).
     */
    List<RaftNode.Read> takeReads(long term) {
        var taken = reads;
        reads = new ArrayList<>(taken.size());
        if (hasRetriedReads) {
            hasRetriedReads = false;
            taken.removeIf(read -> {
                boolean leaderChanged = read.attemptedTerm() != 0 && read.attemptedTerm() != term;
                if (leaderChanged) read.task().reject(EtcdError.LEADER_CHANGED);
                return leaderChanged;
            });
        }
        return taken;
    }

    /** Refuses gathered proposals made before that moment, which the rules will never see; returns how many. */
    int expireProposals(long cutoffNanos, EtcdError error) {
        int before = proposals.size();
        proposals.removeIf(payload ->
                payload instanceof Command command && pending.expire(command.requestId(), cutoffNanos, error));
        return before - proposals.size();
    }

    /** Refuses gathered reads asked before that moment; returns how many. */
    int expireReads(long cutoffNanos, EtcdError error) {
        return ReadQueue.expire(reads, cutoffNanos, error);
    }

    /** Announces a batch. False if nothing waits, or if a batch is announced already. */
    boolean scheduleBatch() {
        if (batchScheduled || (proposals.isEmpty() && reads.isEmpty())) return false;
        batchScheduled = true;
        return true;
    }

    void onBatchStarted() {
        batchScheduled = false;
    }
}
