package io.actd.persistence.state;

/** A change of a lease by an applied command, for the lessor's clock. */
public sealed interface LeaseChange {
    long leaseId();

    record Granted(long leaseId, long ttlSeconds, long grantId) implements LeaseChange {}

    record Revoked(long leaseId) implements LeaseChange {}

    /** The leader recorded how much life is left (spec L-7). */
    record Checkpointed(long leaseId, long remainingSeconds) implements LeaseChange {}
}
