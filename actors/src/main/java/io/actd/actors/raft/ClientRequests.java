package io.actd.actors.raft;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.MoveLeaderResponse;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.Event;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.Raft;
import io.actd.statemachine.CommandPayload;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks client requests from their arrival until the Raft core has accepted them, and holds, retries or fails those
 * that it drops. Methods that submit requests return the event for the core; they never call it.
 */
final class ClientRequests {
    /** A read index that takes longer is counted as slow (spec OP-105). */
    private static final long SLOW_READ_NANOS = 500_000_000;

    private static final int MAX_WAITING_CHANGES = 64;

    private final RaftNodeDependencies dependencies;
    private final PendingResponses pending;
    final RequestBatcher batcher;
    /** The Raft core accepts one membership change at a time (spec M-6), and none while no leader is known. */
    private final Deque<ConfChangeProposal> changes = new ArrayDeque<>();

    /** The IDs of the requests that wait for a leadership transfer, by its target. */
    private final ListMultimap<Long, Long> transfers = ArrayListMultimap.create();

    final ReadQueue reads = new ReadQueue();
    private final TimeoutClassifier timeouts;

    ClientRequests(RaftNodeDependencies dependencies) {
        this.dependencies = dependencies;
        this.pending = dependencies.pending();
        this.batcher = new RequestBatcher(pending, dependencies.metrics());
        this.timeouts = new TimeoutClassifier(
                dependencies.connections(),
                dependencies.memberId(),
                dependencies.config().electionTimeout().toNanos());
    }

    // ---- submitting

    void addConfChange(RaftNode.ChangeMembers change) {
        int maxLearners = dependencies.config().reconfiguration().maxLearners();
        byte[] entry = change.change().toEntryData(change.requestId(), maxLearners);
        enqueue(new ConfChangeProposal(change.change(), change.requestId(), entry, nanoTime()));
    }

    private void enqueue(ConfChangeProposal change) {
        if (changes.size() < MAX_WAITING_CHANGES) changes.add(change);
        else fail(change, EtcdError.TOO_MANY_REQUESTS);
    }

    private void fail(ConfChangeProposal change, EtcdError error) {
        if (change.requestId() != 0) pending.complete(change.requestId(), Outcome.failure(error));
    }

    /** Takes the next membership change; null if there is none, or if it was rejected or abandoned. */
    @Nullable
    Event takeConfChange(Raft raft) {
        var next = changes.poll();
        if (next == null) return null;
        var error = next.change() instanceof MemberChange.Promote(long learner) ? checkPromotion(raft, learner) : null;
        if (next.change() instanceof MemberChange.Automatic(var change, long term)
                && term != 0
                && (term != raft.currentTerm() || raft.leader() != dependencies.memberId())) {
            error = EtcdError.LEADER_CHANGED;
        }
        if (error != null) {
            fail(next, error);
            return null;
        }
        if (next.requestId() != 0 && !pending.trySubmit(next.requestId(), raft.currentTerm())) return null;
        return new Event.Propose(Entry.Type.CONF_CHANGE, List.of(next));
    }

    /**
     * Returns the error that prevents this promotion, or null. As a voter, a lagging learner would delay commits until
     * it has caught up (spec M-10). Unknown members are rejected here, or at the latest when the change is applied.
     */
    private @Nullable EtcdError checkPromotion(Raft raft, long memberId) {
        var leaderMatch = raft.matchIndex(dependencies.memberId());
        if (leaderMatch.isEmpty()) {
            return EtcdError.LEADER_CHANGED; // this member was the leader when the request arrived
        }
        var learnerMatch = raft.matchIndex(memberId);
        if (learnerMatch.isEmpty()) return EtcdError.MEMBER_NOT_FOUND;
        return learnerMatch.getAsLong() < leaderMatch.getAsLong() * 0.9 ? EtcdError.LEARNER_NOT_READY : null;
    }

    /** Proposes again the commands that were lost with leaders of earlier terms (§8), which is now certain. */
    void onTermStarted(long term) {
        pending.takeLostBefore(term).forEach(batcher::add);
    }

    // ---- leadership transfers (spec MT-12)

    void addTransfer(RaftNode.TransferLeadership request) {
        transfers.put(request.to(), request.requestId());
    }

    /** Completes the requests that wait for this transfer. The response has no header (spec H-2). */
    void onTransferEnded(long to, boolean completed) {
        var outcome = completed
                ? Outcome.success(MoveLeaderResponse.getDefaultInstance())
                : Outcome.failure(EtcdError.TIMEOUT_LEADER_TRANSFER);
        for (long requestId : transfers.removeAll(to)) pending.complete(requestId, outcome);
    }

    // ---- forwarded proposals

    void onRejectedByLeader(RaftNode.ProposalsRejected rejected) {
        for (long requestId : rejected.rejection().getRequestIdsList()) {
            // A request that is no longer proposed in that term may be on its way to a later leader.
            if (!pending.isProposedIn(rejected.term(), requestId)) continue;
            dependencies.metrics().count(MemberCounter.PROPOSALS_FAILED, 1);
            pending.complete(requestId, Outcome.failure(EtcdError.TOO_MANY_REQUESTS));
        }
    }

    /**
     * Finds out which of these requests an installed snapshot has left without a response. The leader may have ignored
     * some of them, or may not have received them. It appends a member's proposals in order, so those that are still
     * pending after a later no-op will not be applied here. They fail with etcd's error for an unknown outcome.
     */
    void onResponsesMayBeLost(List<Long> requestIds) {
        var member = dependencies.proposals();
        member.propose(member.alarmCommand(AlarmAction.GET, 0, AlarmType.NONE), outcome -> {
            if (outcome instanceof Outcome.Failure) return; // the requests may still be applied, or else time out
            for (long requestId : requestIds) {
                if (pending.complete(requestId, Outcome.failure(EtcdError.TIMEOUT_CONNECTION_LOST))) {
                    dependencies.metrics().count(MemberCounter.PROPOSALS_FAILED, 1);
                }
            }
        });
    }

    // ---- dropped proposals

    /** Holds or fails proposals that the Raft core dropped in {@code term}. */
    void onProposalDropped(Effect.ProposalDropped dropped, long term) {
        long self = dependencies.memberId();
        if (dropped.from() != self && dropped.reason() == Effect.DropReason.LOG_FULL) {
            var ids =
                    dropped.payloads().stream().map(CommandPayload::requestIdOf).toList();
            var rejection = Envelope.newBuilder().setTerm(term);
            rejection.getProposalsRejectedBuilder().addAllRequestIds(ids);
            dependencies.peers().send(new PeerMessage.Protobuf(self, dropped.from(), rejection));
            return;
        }
        for (Payload payload : dropped.payloads()) {
            if (payload instanceof CommandPayload command) {
                onDropped(command, dropped.reason());
            } else if (payload instanceof ConfChangeProposal change) {
                onDropped(change, dropped.reason());
            } else if (dropped.reason() == Effect.DropReason.CONF_CHANGE_PENDING) {
                // A forwarded change waits for the previous one, like a local change.
                enqueue(new ConfChangeProposal(null, 0, payload.bytes(), nanoTime()));
            }
        }
    }

    private void onDropped(CommandPayload command, Effect.DropReason reason) {
        switch (reason) {
            case NO_LEADER -> batcher.hold(command);
            case LOG_FULL -> batcher.reject(command, EtcdError.TOO_MANY_REQUESTS);
            case CONF_CHANGE_PENDING, NOT_A_MEMBER -> batcher.reject(command, EtcdError.PROPOSAL_DROPPED);
        }
    }

    private void onDropped(ConfChangeProposal change, Effect.DropReason reason) {
        switch (reason) {
            case NO_LEADER, CONF_CHANGE_PENDING -> changes.addFirst(change); // spec M-6
            case LOG_FULL -> reject(change, EtcdError.TOO_MANY_REQUESTS);
            case NOT_A_MEMBER -> reject(change, EtcdError.PROPOSAL_DROPPED);
        }
    }

    private void reject(ConfChangeProposal change, EtcdError error) {
        fail(change, error);
        if (change.requestId() != 0) dependencies.metrics().count(MemberCounter.PROPOSALS_FAILED, 1);
    }

    // ---- timeouts

    /** Records that a new leader has just become known. */
    void onLeaderElected() {
        timeouts.onLeaderElected(nanoTime());
    }

    /** Fails the requests that have exceeded the request timeout. Called at each tick, so no request needs a timer. */
    void expire(RaftStatus status, Membership membership) {
        long now = nanoTime();
        long deadline = now - dependencies.config().requestTimeout().toNanos();

        int slowReads = reads.countSlow(now - SLOW_READ_NANOS);
        for (int i = 0; i < slowReads; i++) dependencies.metrics().slowReadIndex();
        int lateReads = reads.expire(deadline, EtcdError.TIMEOUT);
        dependencies.metrics().count(MemberCounter.READ_INDEXES_FAILED, lateReads);
        var unsubmitted = status.hasLeader() ? EtcdError.TIMEOUT : EtcdError.DEADLINE_EXCEEDED;
        int proposals = expireChanges(deadline, unsubmitted);
        // Proposals that never reached the Raft core will not be applied (spec LM-1). All others still may be.
        proposals += batcher.expireProposals(deadline, unsubmitted);
        proposals += pending.expire(deadline, received -> timeouts.classify(received, now, status, membership));
        dependencies.metrics().count(MemberCounter.PROPOSALS_FAILED, proposals);
    }

    /** Fails the changes received before {@code cutoffNanos}, which are in no log, and returns their number. */
    private int expireChanges(long cutoffNanos, EtcdError error) {
        int before = changes.size();
        changes.removeIf(change -> change.requestId() == 0
                ? change.receivedNanos() - cutoffNanos < 0
                : pending.expire(change.requestId(), cutoffNanos, error));
        return before - changes.size();
    }

    private long nanoTime() {
        return dependencies.environment().clock().nanoTime();
    }
}
