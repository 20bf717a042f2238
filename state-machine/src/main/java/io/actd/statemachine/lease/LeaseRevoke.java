package io.actd.statemachine.lease;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseRevokeResponse;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.List;

/**
 * Deletes the keys of a lease at one revision in ascending order, and then the lease (spec L-4, R-10).
 *
 * @param grantIds for an expiry, the grant that has expired; empty for a client's request
 */
public record LeaseRevoke(LeaseRevokeRequest request, List<Long> grantIds) implements Command, Operation.Simple {
    /** Creates a client's request. */
    public LeaseRevoke(LeaseRevokeRequest request) {
        this(request, List.of());
    }

    @Override
    public Policy policy() {
        return Policy.write(Priority.LEASE, Kind.LEASE, Feature.ETCD, BlockedBy.CORRUPT, Idempotence.DEDUPLICATED);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireLeaseWrite(request.getID());
    }

    @Override
    public Cost cost(State state) {
        return LeaseTable.of(state).hasManyKeys(request.getID()) ? Cost.PAGE : Cost.LOOKUP;
    }

    @Override
    public LeaseRevokeResponse emptyResponse() {
        return LeaseRevokeResponse.getDefaultInstance();
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var leases = LeaseTable.of(state);
        EtcdError.LEASE_NOT_FOUND.throwIf(!leases.hasGrant(request.getID(), grantIds, 0));
        return () -> {
            var keys = leases.keysOf(request.getID());
            RevisionEvents events = null;
            if (keys.iterator().hasNext()) {
                var txn = state.store().write();
                txn.markAsLeaseRevocation();
                for (var key : keys) txn.delete(KeyRange.of(key, ByteString.EMPTY), leases::detach);
                events = txn.commitWithEvents();
            }
            leases.remove(request.getID());
            return new Result(
                    LeaseRevokeResponse.newBuilder().setHeader(state.header()).build(), null, events);
        };
    }

    @Override
    public void encode(InternalRaftRequest.Builder entry) {
        entry.setLeaseRevoke(request).addAllLeaseGrantIds(grantIds);
    }
}
