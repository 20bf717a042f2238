package io.actd.actors.raft;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.RepeatedProposal;
import io.actd.raft.Entry;
import io.actd.raft.Message.ForwardedProposal;
import io.actd.statemachine.CommandPayload;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Tracks the proposal batches that a follower has forwarded to the leader and not yet seen applied. A broken connection
 * loses messages silently, so lost batches are resent, without the commands whose callers have gone. The leader drops
 * duplicates ({@link ProposalDeduplicator}).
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
        if (proposal.type() == Entry.Type.NORMAL) batches.addLast(new Batch(proposal, nowNanos));
    }

    /** Splits a batch into parts that each fit into one message, and so are delivered or lost as a whole. */
    static List<ForwardedProposal> split(ForwardedProposal batch) {
        var all = batch.payloads();
        long bytes = 0;
        for (var payload : all) bytes += payload.bytes().length + Integer.BYTES;
        if (all.size() == 1 || bytes <= PeerMessage.MAX_FORWARDED_BYTES) return List.of(batch);
        var parts = new ArrayList<ForwardedProposal>();
        for (var half : List.of(all.subList(0, all.size() / 2), all.subList(all.size() / 2, all.size()))) {
            parts.addAll(split(new ForwardedProposal(batch.from(), batch.to(), batch.term(), batch.type(), half)));
        }
        return parts;
    }

    /**
     * Handles a batch whose first attempt never left this process. Returns its commands to be proposed again, or none
     * if a resend may have reached the leader.
     */
    List<CommandPayload> reclaim(ForwardedProposal unsent) {
        var ids = new Batch(unsent, 0).requestIds;
        Predicate<Batch> same = batch -> batch.term == unsent.term() && batch.requestIds[0] == ids[0];
        if (batches.stream().anyMatch(same.and(batch -> batch.resent))) return List.of();
        batches.removeIf(same);
        return commands(unsent.term(), ids);
    }

    /** Returns those of the commands that were last proposed in this term. */
    private List<CommandPayload> commands(long term, long[] requestIds) {
        var commands = new ArrayList<CommandPayload>(requestIds.length);
        for (long id : requestIds) {
            var command = pending.retryableCommand(term, id);
            if (command != null) commands.add(command);
        }
        return commands;
    }

    private boolean isPending(Batch batch) {
        return Arrays.stream(batch.requestIds).anyMatch(id -> pending.isProposedIn(batch.term, id));
    }

    /** Resends lost batches. The predicate is {@link io.actd.actors.peer.PeerTransport#mayHaveLost}. */
    void tick(RaftStatus status, long nowNanos, BiPredicate<Long, Long> mayHaveLost) {
        boolean laterCompleted = false;
        var lost = new ArrayList<Batch>();
        for (var newestFirst = batches.descendingIterator(); newestFirst.hasNext(); ) {
            var batch = newestFirst.next();
            if (batch.term != status.term() || !isPending(batch)) {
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

    /**
     * An abandoned command stays pending, because its first attempt may be in the log, and its call may have to undo
     * it.
     */
    private void resend(Batch batch, long nowNanos) {
        var commands = commands(batch.term, batch.requestIds);
        commands.removeIf(command -> pending.isAbandoned(command.requestId()));
        if (commands.isEmpty()) return;
        batch.sentNanos = nowNanos;
        batch.resent = true;
        var proposal = new ForwardedProposal(self, batch.to, batch.term, Entry.Type.NORMAL, List.copyOf(commands));
        long batchId = batch.requestIds[0];
        network.accept(new RepeatedProposal(proposal, commands.getFirst().requestId() == batchId ? 0 : batchId));
    }
}
