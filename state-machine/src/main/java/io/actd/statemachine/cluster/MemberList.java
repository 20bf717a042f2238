package io.actd.statemachine.cluster;

import io.actd.protocol.Feature;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.MemberListResponse;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;

/** Lists the members in ascending order of their IDs, under revision 0 (spec M-1, M-11, M-12). */
public record MemberList(MemberListRequest request) implements Query, Operation.ForUser {

    @Override
    public Policy policy() {
        return Policy.read(
                Priority.ADMIN,
                Kind.DISCOVERY,
                Feature.ETCD,
                Consistency.of(!request.getLinearizable()),
                ServedBy.VOTERS);
    }

    @Override
    public Result read(State state, Permissions caller) {
        return of(state);
    }

    static Result of(State state) {
        return Result.of(MemberListResponse.newBuilder()
                .setHeader(state.header(0))
                .addAllMembers(ClusterTable.of(state).all()));
    }
}
