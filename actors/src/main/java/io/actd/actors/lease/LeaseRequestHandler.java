package io.actd.actors.lease;

import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ReadApi;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves keep-alive and TTL requests on the leader (spec L-10 to L-16). Confined to the {@link Lessor}. */
record LeaseRequestHandler(
        ReadApi member,
        LessorLeadership leadership,
        LeaseProposer proposer,
        LeaseRevoker revoker,
        MemberMetrics metrics) {
    void onKeepAlive(Lessor.KeepAlive request) {
        renew(new PendingKeepAlive(request, member.state().store().revision(), false), null);
    }

    void onKeepAliveChecked(Lessor.KeepAliveChecked checked) {
        var lease = checked.lease();
        if (lease != null && !lease.renewals.remove(checked.keepAlive())) return; // already rejected
        if (checked.error() != null) {
            checked.keepAlive().request().reject(checked.error());
            return;
        }
        trackIfApplied(checked.keepAlive().leaseId());
        renew(checked.keepAlive(), lease);
    }

    void onCheckpointCleared(Lessor.CheckpointCleared cleared) {
        if (!cleared.lease().renewals.remove(cleared.keepAlive())) return; // already rejected
        if (cleared.outcome() instanceof Outcome.Failure failure) {
            cleared.keepAlive().reply().complete(failure);
            return;
        }
        cleared.lease().checkpointSeconds = 0;
        renew(cleared.keepAlive().asConfirmed(), cleared.lease());
    }

    /** Lets the waiting keep-alives go to the next leader, because the store for which they wait may hang. */
    void rejectRenewals() {
        var leases = leadership.leases();
        if (leases == null) return;
        for (var lease : leases.all()) {
            lease.renewals.forEach(keepAlive -> keepAlive.request().reject(EtcdError.LEADER_CHANGED));
            lease.renewals.clear();
        }
    }

    /**
     * Takes the next step of a keep-alive. {@code kept} is the lease that it has kept from expiring until now, if any.
     */
    private void renew(PendingKeepAlive keepAlive, @Nullable TrackedLease kept) {
        var leases = leadership.leases();
        if (leases == null) {
            keepAlive.request().reject(EtcdError.LEADER_CHANGED);
            return;
        }
        var lease = findApplied(leases, keepAlive.leaseId());
        var live = lease != null && (lease == kept || !isExpired(lease)) ? lease : null;
        if (live != null && live.checkpointSeconds > 0) {
            // Cleared before the response: otherwise the next leader would expire the renewed lease too early. The
            // commit also confirms the leadership. The timer restarts now, because a full log may reject the proposal.
            leases.renew(live, leadership.nowMillis());
            proposer.clearCheckpoint(
                    leadership.term(), live, outcome -> new Lessor.CheckpointCleared(live, keepAlive, outcome));
            live.renewals.add(keepAlive);
        } else if (!keepAlive.confirmed() && (lease == null || mayBeStale())) {
            // Any write can grant or revoke an implicit lease.
            var leaseIds = lease == null || lease.isImplicit() ? null : List.of(lease.id);
            var confirmed = keepAlive.asConfirmed();
            proposer.whenApplied(
                    leaseIds,
                    keepAlive.request().origin(),
                    error -> new Lessor.KeepAliveChecked(live, confirmed, error));
            if (live != null) live.renewals.add(confirmed);
        } else if (lease == null) {
            keepAlive.respond(member, 0);
        } else if (live == null) {
            revoker.awaitRevocation(lease, keepAlive);
        } else {
            leases.renew(lease, leadership.nowMillis());
            metrics.count(MemberCounter.LEASES_RENEWED, 1);
            keepAlive.respond(member, lease.ttlSeconds);
        }
    }

    private boolean isExpired(TrackedLease lease) {
        return lease.isExpired(leadership.nowMillis()) && !member.state().keepsAlive(lease.id);
    }

    void onTimeToLive(Lessor.TimeToLive request) {
        serveTimeToLive(request, false);
    }

    void onTimeToLiveChecked(Lessor.TimeToLiveChecked checked) {
        if (checked.error() != null) {
            checked.request().reject(checked.error());
            return;
        }
        trackIfApplied(checked.request().leaseId());
        serveTimeToLive(checked.request(), true);
    }

    private void serveTimeToLive(Lessor.TimeToLive request, boolean confirmed) {
        var leases = leadership.leases();
        if (leases == null) {
            request.reject(EtcdError.LEADER_CHANGED);
            return;
        }
        var lease = findApplied(leases, request.leaseId());
        if (!confirmed && (lease == null || mayBeStale())) {
            proposer.whenApplied(null, request.origin(), error -> new Lessor.TimeToLiveChecked(request, error));
        } else if (lease == null) {
            respond(request, -1, 0);
        } else {
            respond(request, Math.max(0, (lease.expiresAt - leadership.nowMillis()) / 1000), lease.ttlSeconds);
        }
    }

    /**
     * Completes a TimeToLive request. The TTL is in whole seconds, rounded down. It is 0 for a lease that is expired
     * but not revoked, and -1 for none (spec L-8, L-16).
     */
    private void respond(Lessor.TimeToLive request, long ttlSeconds, long grantedSeconds) {
        var response = LeaseTimeToLiveResponse.newBuilder()
                .setHeader(member.header(member.state().store().revision()))
                .setID(request.leaseId())
                .setTTL(ttlSeconds)
                .setGrantedTTL(grantedSeconds);
        request.reply().complete(Outcome.success(response.build()));
    }

    /**
     * Returns whether the local view of a lease may be stale, so that the request needs a linearizable read first (spec
     * L-13, track record L3).
     *
     * <p>Another member may already have acknowledged a committed revocation that is not applied here. And if there are
     * other voters, one of them may have been elected and have revoked the lease without this member's knowledge. A
     * single other voter is enough for that, because a removed leader keeps leading for a while.
     */
    private boolean mayBeStale() {
        var state = member.state();
        return state.appliedIndex() < member.status().commitIndex()
                || state.membership().voters().stream().anyMatch(voter -> voter != member.memberId());
    }

    /**
     * Returns the tracked lease with this ID, or null if there is none. Returns null also for a lease whose revocation
     * is applied but whose {@link Lessor.Changed} has not arrived, even if its ID was granted again.
     */
    private @Nullable TrackedLease findApplied(LeaseExpiryQueue leases, long leaseId) {
        var info = member.state().leases().find(leaseId);
        var lease = leases.find(leaseId);
        return info != null && lease != null && info.grantId() == lease.grantId ? lease : null;
    }

    /**
     * Returns whether the queue already has the latest grant of this ID. A late {@link Lessor.Changed} must not replace
     * it, because the lessor would forget a checkpoint that it has proposed meanwhile.
     */
    boolean tracksLatestGrant(long leaseId) {
        var leases = leadership.leases();
        var lease = leases == null ? null : findApplied(leases, leaseId);
        return lease != null && lease.grantId != 0;
    }

    /** Tracks a lease whose grant is applied but whose {@link Lessor.Changed} has not arrived. */
    private void trackIfApplied(long leaseId) {
        var leases = leadership.leases();
        if (leases == null || findApplied(leases, leaseId) != null) return;
        var info = member.state().leases().find(leaseId);
        if (info == null) return;
        revoker.onRevoked(leaseId); // an earlier lease with this ID, if one is still tracked
        leases.grant(leaseId, info.ttlSeconds(), info.grantId(), leadership.nowMillis());
    }
}
