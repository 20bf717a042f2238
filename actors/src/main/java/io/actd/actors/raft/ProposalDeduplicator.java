package io.actd.actors.raft;

import io.actd.raft.Message.ForwardedProposal;
import io.actd.statemachine.CommandPayload;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the forwarded proposal batches that the leader has accepted in its term. A follower resends a batch that it
 * does not see applied ({@link ForwardedProposals}), and accepting it twice would execute its commands twice.
 *
 * <p>A batch is identified by the request id of its first command. Memory is bounded: a resent batch whose id may have
 * been evicted is dropped, and its clients time out.
 */
final class ProposalDeduplicator {
    /** Batches remembered per member: a few seconds' worth under full load. */
    static final int MAX_TRACKED_BATCHES = 1 << 14;

    private static final class SenderHistory {
        final LinkedHashSet<Long> accepted = new LinkedHashSet<>();
        /** Batches accepted as resends. Their first attempt may still arrive on an older connection. */
        final Set<Long> acceptedResends = new HashSet<>();
        /** Batches whose first attempt has arrived and was ignored, so that their resend takes its place. */
        final LinkedHashSet<Long> ignored = new LinkedHashSet<>();

        /** The highest batch id that was evicted. */
        long maxEvictedId = Long.MIN_VALUE;

        boolean accept(long batchId) {
            if (acceptedResends.contains(batchId)) return false;
            accepted.add(batchId);
            if (accepted.size() > MAX_TRACKED_BATCHES) maxEvictedId = Math.max(maxEvictedId, accepted.removeFirst());
            return true;
        }

        boolean acceptResend(long batchId) {
            if (batchId <= maxEvictedId
                    || accepted.contains(batchId)
                    || acceptedResends.size() >= MAX_TRACKED_BATCHES) {
                return false;
            }
            return ignored.remove(batchId) ? accept(batchId) : acceptedResends.add(batchId);
        }
    }

    private final Map<Long, SenderHistory> members = new HashMap<>();
    private long term;

    /**
     * Records a batch that a follower has forwarded. Returns false if the batch must not reach the Raft core: it is a
     * duplicate, or belongs to an earlier term.
     *
     * @param batchId 0 for the request id of the first command
     */
    boolean accept(ForwardedProposal batch, long batchId, boolean resent) {
        var sender = senderOf(batch);
        long id = batchId != 0 ? batchId : firstRequestId(batch);
        return sender != null && (resent ? sender.acceptResend(id) : sender.accept(id));
    }

    /** Records that the first attempt of a batch has arrived, and has not reached the Raft core. */
    void onIgnored(ForwardedProposal batch) {
        var sender = senderOf(batch);
        if (sender == null) return;
        sender.ignored.add(firstRequestId(batch));
        if (sender.ignored.size() > MAX_TRACKED_BATCHES) sender.ignored.removeFirst();
    }

    /** Returns null for a batch of an earlier term. */
    private @Nullable SenderHistory senderOf(ForwardedProposal batch) {
        if (batch.term() > term) {
            term = batch.term();
            members.clear();
        }
        return batch.term() < term ? null : members.computeIfAbsent(batch.from(), any -> new SenderHistory());
    }

    private static long firstRequestId(ForwardedProposal batch) {
        return CommandPayload.requestIdOf(batch.payloads().getFirst());
    }
}
