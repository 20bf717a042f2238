package io.actd.extensions.quota;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;

/**
 * Lists the quotas of the prefixes that the caller may read, with their usage, and those of the caller's roles. The
 * right to monitor shows all.
 */
public record QuotaList(QuotaListRequest request) implements Query, Operation.ForUser {
    @Override
    public Policy policy() {
        var consistency = Consistency.of(request.getSerializable());
        return Policy.read(Priority.ADMIN, Kind.READ, Feature.EXTENSIONS, consistency, ServedBy.VOTERS);
    }

    @Override
    public Result read(State state, Permissions caller) {
        var response = QuotaListResponse.newBuilder().setHeader(state.header());
        var table = QuotaTable.of(state);
        boolean seesAll = caller.has(Right.MONITOR);
        for (var usage : table.list(table.defaults())) {
            if (seesAll || caller.mayRead(KeyRange.ofPrefix(usage.getQuota().getPrefix()))) {
                response.addQuotas(usage);
            }
        }
        var user = AuthState.of(state).user(caller.identity());
        for (var quota : table.roles()) {
            if (seesAll || (user != null && user.getRolesList().contains(quota.getRole()))) {
                response.addRoleQuotas(quota);
            }
        }
        return Result.of(response);
    }
}
