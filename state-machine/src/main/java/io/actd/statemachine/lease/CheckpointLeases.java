package io.actd.statemachine.lease;

import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseCheckpointRequest;
import io.actd.protocol.api.LeaseCheckpointResponse;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.List;

/**
 * Records the remaining TTLs of leases (spec L-7). Skips those that were revoked while the command was in flight.
 *
 * @param grantIds the grant of each lease; empty for any grant
 */
public record CheckpointLeases(LeaseCheckpointRequest request, List<Long> grantIds) implements Command.Internal {

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var leases = LeaseTable.of(state);
        return () -> {
            for (int i = 0; i < request.getCheckpointsCount(); i++) {
                var lease = request.getCheckpoints(i);
                if (leases.hasGrant(lease.getID(), grantIds, i)) {
                    leases.checkpoint(lease.getID(), lease.getRemainingTTL());
                }
            }
            return Result.of(LeaseCheckpointResponse.newBuilder().setHeader(state.header()));
        };
    }

    @Override
    public void encode(InternalRaftRequest.Builder entry) {
        entry.setLeaseCheckpoint(request).addAllLeaseGrantIds(grantIds);
    }
}
