package io.actd.statemachine.lease;

/** A change that an applied command made to a lease, for the lessor's timers. */
public sealed interface LeaseChange {

    /**
     * A lease was created.
     *
     * @param clientHash equal for the grants of one client; 0 if it is unknown
     */
    record Granted(long leaseId, long ttlSeconds, long grantId, int clientHash) implements LeaseChange {}

    /** A remaining TTL was recorded. Both values are the instances that the table has held. */
    record Checkpointed(LeaseTable.LeaseInfo before, LeaseTable.LeaseInfo after) implements LeaseChange {}

    /** A lease has ended, and its keys are deleted. */
    record Revoked(long leaseId) implements LeaseChange {}
}
