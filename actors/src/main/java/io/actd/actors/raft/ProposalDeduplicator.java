package io.actd.actors.raft;

import io.actd.raft.Message.ForwardedProposal;
import io.actd.statemachine.CommandPayload;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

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
            return acceptedResends.add(batchId);
        }
    }

    private final Map<Long, SenderHistory> members = new HashMap<>();
    private long term;

    /**
     * Records a batch that a follower has forwarded. Returns false if the batch must not reach the Raft core: it is a
     * duplicate, or belongs to an earlier term.
     */
    boolean accept(ForwardedProposal batch, boolean resent) {
        if (batch.term() > term) {
            term = batch.term();
            members.clear();
        }
        if (batch.term() < term) return false;
        var member = members.computeIfAbsent(batch.from(), any -> new SenderHistory());
        long batchId = CommandPayload.requestIdOf(batch.payloads().getFirst());
        return resent ? member.acceptResend(batchId) : member.accept(batchId);
    }
}
