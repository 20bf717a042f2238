package io.actd.requests.lock;

import io.actd.protocol.Feature;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.election.LeaderResponse;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;

/**
 * Reads the oldest key-value under a name (spec EL-5).
 *
 * @param required whether it fails if there is none; otherwise the response then has only a header
 */
public record ElectionLeader(LeaderRequest request, boolean required) implements Query, Operation.Simple {

    @Override
    public Policy policy() {
        return Policy.read(Priority.LEASE, Kind.LOCK, Feature.ETCD, Consistency.LINEARIZABLE, ServedBy.VOTERS);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireRead(WaitQueues.keyRange(request.getName()));
    }

    @Override
    public Cost cost(State state) {
        return WaitQueues.isShort(request.getName(), state) ? Cost.READ : Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller) {
        while (true) {
            var header = state.header();
            var key = state.store().index().firstCreatedKey(WaitQueues.keyRange(request.getName()));
            if (key == null && required) throw WaitQueues.failure("election: no leader");
            if (key == null) return Result.of(LeaderResponse.newBuilder().setHeader(header));
            header = state.header();
            var leader = state.store().getAt(key, header.getRevision()); // null if it was deleted meanwhile
            if (leader != null) {
                return Result.of(LeaderResponse.newBuilder().setHeader(header).setKv(leader));
            }
        }
    }
}
