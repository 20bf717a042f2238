package io.actd.grpc.service;

import static io.actd.grpc.call.Permission.CHECKED_LATER;

import io.actd.actors.api.LeaseApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Requires;
import io.actd.grpc.call.StreamCall;
import io.actd.grpc.call.UnaryCall;
import io.actd.grpc.limit.CallBudget;
import io.actd.grpc.stream.KeepAliveStreams;
import io.actd.persistence.state.AuthChecks;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Lease;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseRevokeResponse;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** {@code etcdserverpb.Lease}. */
public final class LeaseService implements Lease {
    private final LeaseApi leases;
    private final Proposer proposer;
    private final AccessControl access;
    private final KeepAliveStreams keepAlives;

    /**
     * @param budget limits the memory of LeaseKeepAlive streams
     */
    public LeaseService(LeaseApi leases, Proposer proposer, AccessControl access, CallBudget budget) {
        this.leases = leases;
        this.proposer = proposer;
        this.access = access;
        this.keepAlives = new KeepAliveStreams(leases, access, budget);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<LeaseGrantResponse> leaseGrant(LeaseGrantRequest request) {
        var call = UnaryCall.current();
        var command = proposer.leaseGrant(request);
        var asSent = InternalRaftRequest.newBuilder().setLeaseGrant(request).build();
        if (!proposer.rejectIfNoSpace(command, call)) proposer.propose(command, asSent, call, call);
        return call.response();
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<LeaseRevokeResponse> leaseRevoke(LeaseRevokeRequest request) {
        var call = UnaryCall.current();
        proposer.propose(proposer.command().setLeaseRevoke(request).build(), call);
        return call.response();
    }

    @Override
    @Requires(CHECKED_LATER)
    public Source<LeaseKeepAliveResponse, NotUsed> leaseKeepAlive(Source<LeaseKeepAliveRequest, NotUsed> requests) {
        return keepAlives.open(requests, StreamCall.current().caller());
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<LeaseTimeToLiveResponse> leaseTimeToLive(LeaseTimeToLiveRequest request) {
        var call = UnaryCall.current();
        if (access.rejectIfDenied(
                call,
                checks -> request.getKeys() ? checks.checkLeaseRead(request.getID()) : checks.requireAuthenticated()))
            return call.response();
        leases.timeToLive(request.getID(), request.getKeys(), call);
        return call.response();
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<LeaseLeasesResponse> leaseLeases(LeaseLeasesRequest request) {
        var call = UnaryCall.current();
        if (!access.rejectIfDenied(call, AuthChecks::checkAllLeasesRead)) leases.leases(call);
        return call.response();
    }
}
