package io.actd.statemachine.lease;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Command.Writes;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Creates a lease (spec L-1 to L-3).
 *
 * @param requestId of the log entry, which tells this grant from another one with the same lease ID; 0 until it is
 *     proposed
 */
public record LeaseGrant(LeaseGrantRequest request, long requestId) implements Command, Operation.ForUser {

    /** Creates a client's request. */
    public LeaseGrant(LeaseGrantRequest request) {
        this(request, 0);
    }

    @Override
    public Policy policy() {
        return Policy.write(Priority.LEASE, Kind.LEASE, Feature.ETCD, BlockedBy.ANY_ALARM, Idempotence.DEDUPLICATED);
    }

    @Override
    public Cost cost(State state) {
        return LeaseTable.LEASE_COST;
    }

    @Override
    public LeaseGrantResponse emptyResponse() {
        return LeaseGrantResponse.getDefaultInstance();
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var leases = LeaseTable.of(state);
        long leaseId = request.getID();
        EtcdError.LEASE_NOT_FOUND.throwIf(leaseId == 0);
        EtcdError.LEASE_TTL_TOO_LARGE.throwIf(request.getTTL() > LeaseTable.MAX_TTL_SECONDS);
        EtcdError.LEASE_EXISTS.throwIf(leases.exists(leaseId));
        // Before the cluster has a version of actd, the entry may be etcd's, whose proposer has not raised the TTL.
        var cluster = ClusterTable.of(state);
        long minTtlSeconds = cluster.allows(Feature.LIMITS_IN_LOG) ? 1 : leases.localMinTtlSeconds;
        long ttlSeconds = Math.max(minTtlSeconds, request.getTTL());
        boolean recordsGrant = cluster.allows(Feature.EXTENSIONS);
        return Effect.writing(new Writes.Operations(List.of(), leaseId), () -> {
            // A grant ID that equals the lease ID would mark the lease as implicit.
            leases.grant(leaseId, ttlSeconds, recordsGrant && requestId != leaseId ? requestId : 0);
            return Result.of(LeaseGrantResponse.newBuilder()
                    .setHeader(state.header())
                    .setID(leaseId)
                    .setTTL(ttlSeconds));
        });
    }

    @Override
    public Command withLease(LongSupplier newLeaseId, long minTtlSeconds) {
        return new LeaseGrant(request.toBuilder()
                .setID(request.getID() == 0 ? newLeaseId.getAsLong() : request.getID())
                .setTTL(Math.max(minTtlSeconds, request.getTTL()))
                .build());
    }
}
