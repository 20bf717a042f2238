package io.actd.testkit.check;

import java.util.List;

/**
 * The record of one client's lease. The client attaches a key to the lease that no other client uses, so the key is deleted
 * exactly when the lease ends. Times are nanoseconds of the history's clock.
 *
 * @param key name of that key
 * @param ttlNanos time to live as granted
 * @param renewals the grant and each keep-alive that was answered with a life of more than zero, in order
 * @param revoked whether the client tried to revoke it
 * @param lastAttemptNanos when its last attempt to renew was answered or given up: no renewal took place later
 * @param notFoundNanos when an answer first said that the lease does not exist; {@link #NEVER} if none did
 * @param deletedNanos when a watch first showed that the key was deleted; {@link #NEVER} if none did
 */
public record LeaseHistory(
        long id,
        String key,
        long ttlNanos,
        List<Renewal> renewals,
        boolean revoked,
        long lastAttemptNanos,
        long notFoundNanos,
        long deletedNanos) {
    public static final long NEVER = Long.MAX_VALUE;

    public LeaseHistory {
        renewals = List.copyOf(renewals);
    }

    /** The latest time at which it expires if the leader does not change. */
    long dueNanos() {
        return lastAttemptNanos + ttlNanos;
    }

    /** The first time at which it certainly existed. */
    long grantedNanos() {
        return renewals.get(0).returnNanos();
    }

    /**
     * A grant or keep-alive that was answered with a life of more than zero.
     *
     * @param callNanos the time before the request was sent
     * @param returnNanos the time after the answer came
     */
    public record Renewal(long callNanos, long returnNanos) {}
}
