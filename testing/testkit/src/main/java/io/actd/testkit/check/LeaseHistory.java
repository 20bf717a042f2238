package io.actd.testkit.check;

import java.util.List;

/**
 * The history of one client's lease. The client attaches a key that no other client uses, so the key is deleted exactly
 * when the lease expires or is revoked. Times are nanoseconds of the history's clock.
 *
 * @param key the name of that key
 * @param ttlNanos the granted TTL
 * @param renewals the grant and each keep-alive that returned a positive TTL, in order
 * @param revoked whether the client tried to revoke it
 * @param notFoundNanos when a response first reported that the lease does not exist; {@link #NEVER} if none did
 * @param deletedNanos when a watch first showed that the key was deleted; {@link #NEVER} if none did
 */
public record LeaseHistory(
        long id,
        String key,
        long ttlNanos,
        List<Renewal> renewals,
        boolean revoked,
        long notFoundNanos,
        long deletedNanos) {
    /** The time of something that was not observed. */
    public static final long NEVER = Long.MAX_VALUE;

    public LeaseHistory {
        renewals = List.copyOf(renewals);
    }

    /**
     * A grant or keep-alive that returned a positive TTL.
     *
     * @param callNanos taken before the request was sent
     * @param returnNanos taken after the response arrived
     */
    public record Renewal(long callNanos, long returnNanos) {}
}
