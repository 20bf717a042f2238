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
    private boolean batchAnnounced;
    private List<Payload> proposals = new ArrayList<>();
    private List<RaftNode.Read> reads = new ArrayList<>();
    private boolean someAskedBefore;
    /** Proposals to be gathered with the next tick. */
    private final List<Command> later = new ArrayList<>();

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
        pending.proposed(command.requestId(), 0);
        if (proposals.size() < MAX_HELD) proposals.add(command);
        else refuse(command, EtcdError.TOO_MANY_REQUESTS);
    }

    /**
     * Takes back a proposal that is in no log and not on its way to a leader. It is gathered again only with the next
     * {@link #tick}: at once, a full queue to the leader would keep this actor busy.
     */
    void addLater(Command command) {
        pending.proposed(command.requestId(), 0);
        later.add(command);
    }

    void tick() {
        proposals.addAll(later);
        later.clear();
    }

    /** Takes back a read that the leader did not confirm. */
    void addAgain(RaftNode.Read read) {
        reads.add(read);
        someAskedBefore = true;
    }

    void refuse(Command command, EtcdError refusal) {
        metrics.proposalFailed();
        pending.complete(command.requestId(), Outcome.refused(refusal));
    }

    /** Takes all gathered proposals, to be handed to the rules in this term. */
    List<Payload> takeProposals(long term) {
        var taken = proposals;
        for (var payload : taken) {
            if (payload instanceof Command command) pending.proposed(command.requestId(), term);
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
        if (someAskedBefore) {
            someAskedBefore = false;
            taken.removeIf(read -> {
                boolean leaderChanged = read.askedTerm() != 0 && read.askedTerm() != term;
                if (leaderChanged) read.task().refused(EtcdError.LEADER_CHANGED);
                return leaderChanged;
            });
        }
        return taken;
    }

    /** Refuses gathered proposals made before that moment, which the rules will never see; returns how many. */
    int expireProposals(long askedBeforeNanos, EtcdError refusal) {
        int before = proposals.size();
        proposals.removeIf(payload ->
                payload instanceof Command command && pending.expire(command.requestId(), askedBeforeNanos, refusal));
        return before - proposals.size();
    }

    /** Refuses gathered reads asked before that moment; returns how many. */
    int expireReads(long askedBeforeNanos, EtcdError refusal) {
        return ReadQueue.expire(reads, askedBeforeNanos, refusal);
    }

    /** Announces a batch. False if nothing waits, or if a batch is announced already. */
    boolean announceBatch() {
        if (batchAnnounced || (proposals.isEmpty() && reads.isEmpty())) return false;
        batchAnnounced = true;
        return true;
    }

    void batchTaken() {
        batchAnnounced = false;
    }
}
