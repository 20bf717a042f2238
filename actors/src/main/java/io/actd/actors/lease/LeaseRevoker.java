package io.actd.actors.lease;

import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ReadApi;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Revokes expired leases (spec L-5), and holds their keep-alives until the revocation is applied (spec L-12). Confined
 * to the {@link Lessor}.
 */
final class LeaseRevoker {
    // Revocations bypass the scheduler, so other writes wait behind them. Only a large backlog raises their number.
    private static final int USUAL_IN_FLIGHT = 100;
    private static final int MAX_IN_FLIGHT = 500;
    private static final int BACKLOG_PER_REVOCATION = 20;

    // A slow log raises their number too, or else many leases would need many of its long round trips.
    private static final int MIN_REVOCATIONS_PER_SECOND = 2000;
    private static final int MAX_IN_FLIGHT_IN_SLOW_LOG = 2000;

    private final ReadApi member;
    private final LessorLeadership leadership;
    private final LeaseProposer proposer;
    private final LessorSettings settings;
    private final MemberMetrics metrics;

    /** Proposed revocations without an outcome, including those of earlier terms. */
    private int inFlight;

    /**
     * A lease with many keys whose revocation is in flight. The next revocation waits for it, so that other writes go
     * between them.
     */
    private @Nullable TrackedLease large;

    /** The last lease whose revocation had no other in front of it, until that completes. It measures the log. */
    private @Nullable TrackedLease first;

    private long firstProposedMillis;

    /** How long the revocation of {@link #first} took; 0 while that is unknown. */
    private long logLatencyMillis;

    /** Keep-alives in the {@link TrackedLease#waiters} of all leases. */
    private int waiting;

    LeaseRevoker(Lessor.Dependencies dependencies, LessorLeadership leadership, LeaseProposer proposer) {
        this.member = dependencies.member();
        this.leadership = leadership;
        this.proposer = proposer;
        this.settings = dependencies.settings();
        this.metrics = dependencies.metrics();
    }

    /** Proposes revocations up to the limit; each one that completes frees a slot for the next. */
    void revokeExpired(LeaseExpiryQueue leases) {
        int limit = maxInFlight(leases.backlog());
        // After a new promotion, the ID belongs to another object.
        while (inFlight < limit && (large == null || leases.find(large.id) != large)) {
            var lease = leases.pollExpired(leadership.nowMillis());
            if (lease == null) return;
            if (member.state().keepsAlive(lease.id)) {
                leases.renew(lease, leadership.nowMillis());
                leases.retry(lease, lease.expiresAt);
                continue;
            }
            if (inFlight == 0) measureLog(lease);
            inFlight++;
            large = member.state().leases().hasManyKeys(lease.id) ? lease : null;
            proposer.revoke(leadership.term(), lease, outcome -> new Lessor.RevokeCompleted(lease, outcome));
        }
    }

    private int maxInFlight(int backlog) {
        return Math.max(
                Math.clamp(backlog / BACKLOG_PER_REVOCATION, USUAL_IN_FLIGHT, MAX_IN_FLIGHT),
                Math.clamp(logLatencyMillis * MIN_REVOCATIONS_PER_SECOND / 1000, 0, MAX_IN_FLIGHT_IN_SLOW_LOG));
    }

    private void measureLog(TrackedLease lease) {
        first = lease;
        firstProposedMillis = leadership.nowMillis();
        logLatencyMillis = 0;
    }

    void onRevokeCompleted(TrackedLease lease, Outcome outcome) {
        inFlight--;
        if (lease == first) {
            first = null;
            // The time of a large revocation is its own, and not that of the log.
            if (lease != large) logLatencyMillis = leadership.nowMillis() - firstProposedMillis;
        }
        if (lease == large) large = null;
        var leases = leadership.leases();
        if (leases == null) return;
        if (outcome instanceof Outcome.Success) metrics.count(MemberCounter.LEASES_EXPIRED, 1);
        // After a new grant or a new promotion, the ID belongs to another object.
        if (leases.find(lease.id) == lease) {
            long now = leadership.nowMillis();
            switch (outcome) {
                // Lessor.Changed removes the lease; if that message never arrives, the revocation is retried.
                case Outcome.Success success -> leases.retry(lease, now + settings.requestTimeoutMillis());
                case Outcome.Failure failure when failure.error() == EtcdError.LEASE_NOT_FOUND -> onRevoked(lease.id);
                case Outcome.Failure failure ->
                    leases.retry(lease, now + settings.tick().toMillis());
            }
        }
        revokeExpired(leases);
    }

    /** Stops tracking a lease that no longer exists, and responds to the keep-alives that waited for that. */
    void onRevoked(long leaseId) {
        var leases = leadership.leases();
        var lease = leases == null ? null : leases.remove(leaseId);
        if (lease == null) return;
        waiting -= lease.waiters.size();
        lease.waiters.forEach(keepAlive -> keepAlive.respond(member, 0));
    }

    /** Holds the keep-alive of an expired lease until {@link #onRevoked}. */
    void awaitRevocation(TrackedLease lease, PendingKeepAlive keepAlive) {
        if (waiting >= Lessor.MAX_WAITING) {
            keepAlive.request().reject(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        waiting++;
        lease.waiters.add(keepAlive);
    }

    /** Returns all held keep-alives, for the caller to reject when it discards the expiry queue. */
    List<PendingKeepAlive> drainWaiters() {
        var waiters = new ArrayList<PendingKeepAlive>(waiting);
        var leases = leadership.leases();
        if (leases != null && waiting > 0) leases.all().forEach(lease -> waiters.addAll(lease.waiters));
        waiting = 0;
        return waiters;
    }
}
