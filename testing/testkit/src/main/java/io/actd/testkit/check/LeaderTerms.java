package io.actd.testkit.check;

import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.TxnResponse;
import java.util.Collection;
import java.util.TreeMap;

/**
 * The time span of each Raft term, derived from the headers of acknowledged writes, which is how clients observe leader
 * changes.
 *
 * <p>The deadline of a lease follows from these spans: a leader must revoke an expired lease in time, and a new leader
 * restores each lease's full TTL, plus an election timeout (spec L-5, L-6).
 */
public final class LeaderTerms {
    /**
     * @param firstSeenNanos the earliest return of a write in this term
     * @param lastActiveNanos the latest call of a write in this term
     */
    private record TermSpan(long firstSeenNanos, long lastActiveNanos) {
        TermSpan with(Operation write) {
            return new TermSpan(
                    Math.min(firstSeenNanos, write.returnNanos()), Math.max(lastActiveNanos, write.callNanos()));
        }
    }

    /** From the first time at which a lease certainly existed, to the first time at which it was known to be gone. */
    record Lifetime(long fromNanos, long toNanos) {}

    private final TreeMap<Long, TermSpan> spans = new TreeMap<>(); // by term

    /** Reads the terms from these calls. */
    public LeaderTerms(Collection<Operation> operations) {
        for (Operation operation : operations) {
            long term = term(operation);
            if (term > 0) {
                TermSpan known = spans.getOrDefault(term, new TermSpan(Long.MAX_VALUE, Long.MIN_VALUE));
                spans.put(term, known.with(operation));
            }
        }
    }

    /**
     * Counts the leader changes within any of these lifetimes: the lease existed under the old leader, and was gone
     * under a later one.
     */
    int changesWithin(Collection<Lifetime> lifetimes) {
        int within = 0;
        long lastActive = Long.MIN_VALUE;
        for (TermSpan span : spans.values()) {
            long before = lastActive;
            if (lifetimes.stream()
                    .anyMatch(
                            lifetime -> lifetime.fromNanos() <= before && lifetime.toNanos() >= span.firstSeenNanos()))
                within++;
            lastActive = Math.max(lastActive, span.lastActiveNanos());
        }
        return within;
    }

    /** The first time after {@code nanos} at which a new leader was seen; {@link Long#MAX_VALUE} if there was none. */
    public long firstSeenAfter(long nanos) {
        return spans.values().stream()
                .mapToLong(TermSpan::firstSeenNanos)
                .filter(seen -> seen > nanos)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private static long term(Operation operation) {
        boolean mayBeOld = operation.isSerializable();
        if (!mayBeOld && operation.outcome() instanceof Operation.Success success) {
            return switch (success.response()) {
                case PutResponse put -> put.getHeader().getRaftTerm();
                case TxnResponse txn -> txn.getHeader().getRaftTerm();
                default -> 0;
            };
        }
        return 0;
    }

    /**
     * Returns the time by which a lease must be gone if it is no longer renewed.
     *
     * @param dueNanos the expiry according to its last renewal
     * @param extensionNanos the TTL that a new leader gives it at its promotion; a renewal right after that does not
     *     shorten it
     * @param graceNanos the time that a leader may take to revoke an expired lease
     */
    long deadline(long dueNanos, long extensionNanos, long graceNanos) {
        long due = dueNanos;
        long lastActive = Long.MIN_VALUE; // of the previous leader
        for (TermSpan span : spans.values()) {
            boolean revokedByPreviousLeader = lastActive >= due + graceNanos;
            if (!revokedByPreviousLeader) {
                due = Math.max(due, span.firstSeenNanos() + extensionNanos);
            }
            lastActive = Math.max(lastActive, span.lastActiveNanos());
        }
        return due + graceNanos;
    }
}
