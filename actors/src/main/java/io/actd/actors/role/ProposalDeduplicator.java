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
    static final int REMEMBERED = 1 << 14;

    private static final class Member {
        final LinkedHashSet<Long> taken = new LinkedHashSet<>();
        /** Batches taken only as repetitions. The first attempt may still come, by an older connection. */
        final Set<Long> takenAgain = new HashSet<>();
        /** The highest name that was forgotten. */
        long forgotten = Long.MIN_VALUE;

        boolean takes(long name) {
            if (takenAgain.contains(name)) return false;
            taken.add(name);
            if (taken.size() > REMEMBERED) forgotten = Math.max(forgotten, taken.removeFirst());
            return true;
        }

        boolean takesAgain(long name) {
            if (name <= forgotten || taken.contains(name) || takenAgain.size() >= REMEMBERED) return false;
            return takenAgain.add(name);
        }
    }

    private final Map<Long, Member> members = new HashMap<>();
    private long term;

    /** False if this batch must not reach the rules. Batches of an old term may pass: the rules drop them. */
    boolean takes(ForwardedProposal batch, boolean again) {
        if (batch.term() > term) {
            term = batch.term();
            members.clear();
        }
        if (batch.term() < term) return false;
        var member = members.computeIfAbsent(batch.from(), any -> new Member());
        long name = Command.requestIdOf(batch.payloads().getFirst());
        return again ? member.takesAgain(name) : member.takes(name);
    }
}
