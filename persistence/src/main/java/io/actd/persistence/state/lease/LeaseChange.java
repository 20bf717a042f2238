package io.actd.persistence.state.lease;

/** A change that an applied command made to a lease, for the lessor's timers. */
public sealed interface LeaseChange {
    long leaseId();

    record Granted(long leaseId, long ttlSeconds, long grantId) implements LeaseChange {}

    record Revoked(long leaseId) implements LeaseChange {}

    /** The leader recorded the remaining TTL (spec L-7). */
    record Checkpointed(long leaseId, long remainingSeconds) implements LeaseChange {}
}
