package io.actd.actors.role;

import io.actd.persistence.state.Command;
import io.actd.raft.Message.ForwardedProposal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Remembers which batches of proposals a leader has taken from other members in its term. A member that does not see
 * its batch applied sends it again ({@link ForwardedProposals}). If the leader took it twice, its commands would be executed
 * twice.
 *
 * <p>The name of a batch is the id of its first command. Memory is bounded: once too much is forgotten to be sure, the
 * leader does not take a repeated batch, and the client waits for its time-out.
 */
final class ProposalDeduplicator {
    /** Batches remembered per member: some seconds under full load. */
    static final int MAX_TRACKED_BATCHES = 1 << 14;

    private static final class SenderHistory {
        final LinkedHashSet<Long> accepted = new LinkedHashSet<>();
        /** Batches taken only as repetitions. The first attempt may still come, by an older connection. */
        final Set<Long> acceptedResends = new HashSet<>();
        /** The highest name that was forgotten. */
        long maxEvictedId = Long.MIN_VALUE;

        boolean accept(long batchId) {
            if (acceptedResends.contains(batchId)) return false;
            accepted.add(batchId);
            if (accepted.size() > MAX_TRACKED_BATCHES) maxEvictedId = Math.max(maxEvictedId, accepted.removeFirst());
            return true;
        }

        boolean acceptResend(long batchId) {
            if (batchId <= maxEvictedId || accepted.contains(batchId) || acceptedResends.size() >= MAX_TRACKED_BATCHES)
                return false;
            return acceptedResends.add(batchId);
        }
    }

    private final Map<Long, SenderHistory> members = new HashMap<>();
    private long term;

    /** False if this batch must not reach the rules. Batches of an old term may pass: the rules drop them. */
    boolean accept(ForwardedProposal batch, boolean resent) {
        if (batch.term() > term) {
            term = batch.term();
            members.clear();
        }
        if (batch.term() < term) return false;
        var member = members.computeIfAbsent(batch.from(), any -> new SenderHistory());
        long batchId = Command.requestIdOf(batch.payloads().getFirst());
        return resent ? member.acceptResend(batchId) : member.accept(batchId);
    }
}
