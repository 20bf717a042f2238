package io.actd.extensions.standby;

import io.actd.statemachine.lease.LeaseTable;
import org.jspecify.annotations.Nullable;

/**
 * The state of a lease that was copied from the source. It is encoded in the lease's grant ID, together with the TTL. A
 * change of either is thus a new grant, which restarts the leader's timer and voids an expiry that is under way.
 */
enum LeaseState {
    /** An event has named the lease, but its TTL is not known yet. It does not expire. */
    UNKNOWN,

    /** A client may be renewing the lease on the source, so it does not expire here. */
    HELD,

    /** The lease has ended on the fenced source, or the source is gone. It expires like any other. */
    RELEASED;

    static boolean isHeld(LeaseTable.LeaseInfo lease) {
        return UNKNOWN.describes(lease) || HELD.describes(lease);
    }

    static boolean isCopied(LeaseTable.@Nullable LeaseInfo lease) {
        return lease != null && (isHeld(lease) || RELEASED.describes(lease));
    }

    boolean describes(LeaseTable.@Nullable LeaseInfo lease) {
        return lease != null && lease.grantId() == grantId(lease.leaseId(), lease.ttlSeconds());
    }

    /** Creates a lease in this state, or moves one to it with its keys. */
    void grant(LeaseTable leases, long leaseId, long ttlSeconds) {
        leases.grant(leaseId, ttlSeconds, grantId(leaseId, ttlSeconds));
    }

    /** The result never equals the lease ID, which would mark the lease as implicit. */
    private long grantId(long leaseId, long ttlSeconds) {
        int bits =
                switch (this) {
                    case UNKNOWN -> 0;
                    case HELD -> 1;
                    case RELEASED -> 2;
                };
        return ~leaseId ^ (ttlSeconds << 2 | bits);
    }
}
