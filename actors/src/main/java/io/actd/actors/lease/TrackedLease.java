package io.actd.actors.lease;

import java.util.ArrayList;
import java.util.List;

/** One lease as the leader's clock sees it. Times are milliseconds of that clock. Only the lessor uses it. */
final class TrackedLease {
    final long id;
    final long ttlSeconds;
    /** Tells it from other leases that had or will have the same ID. */
    final long grantId;
    /** When its life ends; a lease lives at least until then (spec L-2). */
    long expiresAt;
    /**
     * Its place in the order of expiry, valid while {@link #queued}. Later than {@link #expiresAt} only after a failed
     * revocation.
     */
    long queuedAt;
    /** False while its revocation is under way. */
    boolean queued;
    /** Remaining life that is, or soon will be, recorded in the log; 0: none (spec L-7). */
    long checkpointSeconds;
    /** When the remaining life is to be recorded next; valid while it is scheduled. */
    long checkpointAt;
    /** Commands under way that clear the checkpoint. */
    int clearsInFlight;
    /** Keep-alives that wait for the revocation (spec L-12). */
    final List<PendingKeepAlive> waiters = new ArrayList<>(0);

    TrackedLease(long id, long ttlSeconds, long grantId) {
        this.id = id;
        this.ttlSeconds = ttlSeconds;
        this.grantId = grantId;
    }

    boolean isExpired(long now) {
        return expiresAt <= now;
    }
}
