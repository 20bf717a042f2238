package io.actd.actors.lease;

import java.util.ArrayList;
import java.util.List;

/** A lease in the leader's {@link LeaseExpiryQueue}. Times are in the queue's milliseconds. Confined to the lessor. */
final class TrackedLease {
    final long id;
    final long ttlSeconds;
    /** Distinguishes this lease from earlier and later ones with the same ID. */
    final long grantId;
    /** Identifies the client that was granted the lease; 0 if that was before this term. */
    int clientHash;
    /** The lease is not revoked before this time (spec L-2). */
    long expiresAt;
    /** The end of the TTL, which is {@link #expiresAt} without what a promotion has added. */
    long ttlEndsAt;
    /** The part of {@link #expiresAt} that only spreads out the expiries after a promotion. */
    long spreadMillis;
    /**
     * Its queue position, valid while {@link #queued}. Later than {@link #expiresAt} only after a failed revocation or
     * a slow renewal.
     */
    long queuedAt;
    /** False while its revocation waits or is in flight. */
    boolean queued;
    /** Remaining TTL that is, or soon will be, checkpointed in the log; 0 for none (spec L-7). */
    long checkpointSeconds;
    /** Time of the next checkpoint; valid while one is scheduled. */
    long checkpointAt;
    /** Keep-alives that wait for the revocation (spec L-12). */
    final List<PendingKeepAlive> waiters = new ArrayList<>(0);

    /**
     * Keep-alives that arrived before the expiry, and wait for a read or a proposal. The lease does not expire
     * meanwhile (spec L-13).
     */
    final List<PendingKeepAlive> renewals = new ArrayList<>(0);

    TrackedLease(long id, long ttlSeconds, long grantId) {
        this.id = id;
        this.ttlSeconds = ttlSeconds;
        this.grantId = grantId;
    }

    /** Returns whether the lease is {@link io.actd.statemachine.lease.LeaseTable.LeaseInfo#isImplicit implicit}. */
    boolean isImplicit() {
        return grantId == id;
    }

    boolean isExpired(long now) {
        return expiresAt <= now && renewals.isEmpty();
    }
}
