package io.actd.actors.raft;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.peer.PeerMessage.RepeatedProposal;
import io.actd.raft.Entry;
import io.actd.raft.Message.ForwardedProposal;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * Tracks the proposal batches that a follower has forwarded to the leader and not yet seen applied. A broken connection
 * loses messages silently, so lost batches are resent unchanged. The leader drops duplicates
 * ({@link ProposalDeduplicator}).
 *
 * <p>The leader appends batches in the order in which they were sent, so a batch is lost if a later one completes
 * first. It is presumed lost if no batch has completed for a second while it waited, and the transport may have lost
 * it.
 *
 * <p>Holds only request ids; the commands are in {@link PendingResponses}, which bounds them.
 */
final class ForwardedProposals {
    private static final long RESEND_AFTER_NANOS = Duration.ofSeconds(1).toNanos();

    private static final class Batch {
        final long to;
        final long term;
        final long[] requestIds;
        long sentNanos;
        boolean resent;

        Batch(ForwardedProposal proposal, long sentNanos) {
            this.to = proposal.to();
            this.term = proposal.term();
            this.sentNanos = sentNanos;
            var payloads = proposal.payloads();
            requestIds = new long[payloads.size()];
            for (int i = 0; i < requestIds.length; i++) requestIds[i] = CommandPayload.requestIdOf(payloads.get(i));
        }
    }

    private final long self;
    private final PendingResponses pending;
    private final Consumer<RepeatedProposal> network;
    private final Deque<Batch> batches = new ArrayDeque<>();
    /** When a batch was last seen to be complete. */
    private long lastCompletionNanos;

    ForwardedProposals(long self, PendingResponses pending, Consumer<RepeatedProposal> network) {
        this.self = self;
        this.pending = pending;
        this.network = network;
    }

    /** Starts tracking a batch that was sent to the leader. */
    void onSent(ForwardedProposal proposal, long nowNanos) {
        if (proposal.type() == Entry.Type.NORMAL && RepeatedProposal.fitsOneMessage(proposal.payloads())) {
            batches.addLast(new Batch(proposal, nowNanos));
        }
    }

    /**
     * Handles a batch whose first attempt never left this process. Returns its commands to be proposed again, or none
     * if a resend may have reached the leader.
     */
    List<CommandPayload> reclaim(ForwardedProposal unsent) {
        var ids = new Batch(unsent, 0).requestIds;
        boolean resent = batches.stream()
                .anyMatch(batch -> batch.resent && batch.term == unsent.term() && batch.requestIds[0] == ids[0]);
        return resent ? List.of() : commands(unsent.term(), ids);
    }

    /** Returns all these commands, or none if any of them has completed or was proposed in another term. */
    private List<CommandPayload> commands(long term, long[] requestIds) {
        var commands = new ArrayList<CommandPayload>(requestIds.length);
        for (long id : requestIds) {
            var command = pending.retryableCommand(term, id);
            if (command == null) return List.of();
            commands.add(command);
        }
        return commands;
    }

    /** Resends lost batches. The predicate is {@link io.actd.actors.peer.PeerTransport#mayHaveLost}. */
    void tick(RaftStatus status, long nowNanos, BiPredicate<Long, Long> mayHaveLost) {
        boolean laterCompleted = false;
        var lost = new ArrayList<Batch>();
        for (var newestFirst = batches.descendingIterator(); newestFirst.hasNext(); ) {
            var batch = newestFirst.next();
            if (batch.term != status.term() || !pending.isProposedIn(batch.term, batch.requestIds[0])) {
                newestFirst.remove();
                laterCompleted = true;
                lastCompletionNanos = nowNanos;
                continue;
            }
            boolean overdue = nowNanos - batch.sentNanos >= RESEND_AFTER_NANOS;
            boolean stalled = nowNanos - lastCompletionNanos >= RESEND_AFTER_NANOS;
            if (laterCompleted && !batch.resent) {
                lost.add(batch);
            } else if (overdue && (laterCompleted || stalled) && mayHaveLost.test(batch.to, batch.sentNanos)) {
                lost.add(batch);
            }
        }
        for (var batch : lost.reversed()) resend(batch, nowNanos);
    }

    /** Resends all batches, whether or not they are lost. */
    void resendAll(long nowNanos) {
        for (var batch : batches) resend(batch, nowNanos);
    }

    private void resend(Batch batch, long nowNanos) {
        var commands = commands(batch.term, batch.requestIds);
        // Some commands have completed, and the leader would not recognize the others as a repeated batch.
        if (commands.isEmpty()) return;
        batch.sentNanos = nowNanos;
        batch.resent = true;
        List<Payload> payloads = List.copyOf(commands);
        network.accept(
                new RepeatedProposal(new ForwardedProposal(self, batch.to, batch.term, Entry.Type.NORMAL, payloads)));
    }
}
