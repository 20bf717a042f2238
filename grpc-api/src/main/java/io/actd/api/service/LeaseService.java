package io.actd.api.service;

import static io.actd.api.call.Permission.CHECKED_LATER;

import io.actd.api.auth.Access;
import io.actd.api.call.Call;
import io.actd.api.call.MethodTable;
import io.actd.door.Leases;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.state.AuthChecks;

/** {@code etcdserverpb.Lease} but LeaseKeepAlive. */
public final class LeaseService {
    private static final String SERVICE = "etcdserverpb.Lease";

    private final Leases leases;
    private final Proposer proposer;
    private final Access access;

    public LeaseService(Leases leases, Proposer proposer, Access access) {
        this.leases = leases;
        this.proposer = proposer;
        this.access = access;
    }

    public void into(MethodTable table) {
        table.unary(SERVICE, "LeaseGrant", LeaseGrantRequest.parser(), CHECKED_LATER, this::grant);
        table.unary(SERVICE, "LeaseRevoke", LeaseRevokeRequest.parser(), CHECKED_LATER, this::revoke);
        table.unary(SERVICE, "LeaseTimeToLive", LeaseTimeToLiveRequest.parser(), CHECKED_LATER, this::timeToLive);
        table.unary(SERVICE, "LeaseLeases", LeaseLeasesRequest.parser(), CHECKED_LATER, this::leases);
    }

    private void grant(LeaseGrantRequest request, Call call) {
        var command = proposer.leaseGrant(request);
        if (!proposer.refusedForSpace(command, call)) proposer.propose(command, call);
    }

    private void revoke(LeaseRevokeRequest request, Call call) {
        proposer.propose(proposer.command().setLeaseRevoke(request).build(), call);
    }

    private void timeToLive(LeaseTimeToLiveRequest request, Call call) {
        if (access.refuses(call, checks -> request.getKeys() ? checks.readAll(request.getID()) : checks.user())) return;
        leases.timeToLive(request.getID(), request.getKeys(), call);
    }

    private void leases(LeaseLeasesRequest request, Call call) {
        if (!access.refuses(call, AuthChecks::readAllLeases)) leases.leases(call);
    }
}
