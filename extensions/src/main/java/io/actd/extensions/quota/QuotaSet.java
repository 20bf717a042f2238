package io.actd.extensions.quota;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.QuotaSetResponse;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.stream.LongStream;

/** Creates, replaces or removes the quota of a prefix or a role. A limit below the current usage is accepted. */
record QuotaSet(QuotaSetRequest request) implements Command, Operation.ForRoot {
    /** The number of quotas that a cluster may have. */
    static final int MAX_QUOTAS = 1000;

    /** The length of the longest prefix or role name with a quota. */
    static final int MAX_PREFIX_BYTES = 256;

    @Override
    public Policy policy() {
        return Policy.write(Priority.ADMIN, Kind.ADMIN, Feature.EXTENSIONS, BlockedBy.NONE, Idempotence.IDEMPOTENT);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.INVALID_QUOTA.throwIf(!request.hasQuota() && !request.hasRoleQuota(), "quota is not provided");
    }

    /**
     * Returns the cost of a page for setting the quota of a prefix, and otherwise that of a lookup. A new quota of a
     * prefix counts all keys under it. The two limits above bound the table.
     */
    @Override
    public Cost cost(State state) {
        return request.hasRoleQuota() || removes(request.getQuota()) ? Cost.LOOKUP : Cost.PAGE;
    }

    private static boolean removes(Quota quota) {
        return quota.getMaxKeys() == 0 && quota.getMaxBytes() == 0 && quota.getMaxHistoryBytes() == 0;
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        if (request.hasRoleQuota()) return evaluateRole(state);
        var table = QuotaTable.of(state);
        var quota = request.getQuota();
        var prefix = quota.getPrefix();
        EtcdError.INVALID_QUOTA.throwIf(
                quota.getMaxKeys() < 0 || quota.getMaxBytes() < 0 || quota.getMaxHistoryBytes() < 0,
                "a limit is negative");
        EtcdError.INVALID_QUOTA.throwIf(
                prefix.size() > MAX_PREFIX_BYTES, "the prefix is longer than " + MAX_PREFIX_BYTES + " bytes");
        boolean removes = removes(quota);
        EtcdError.TOO_MANY_QUOTAS.throwIf(
                !removes && table.sizeWith(prefix) > MAX_QUOTAS, "the limit is " + MAX_QUOTAS);
        return () -> {
            if (removes) table.remove(prefix);
            else table.put(quota);
            return Result.of(QuotaSetResponse.newBuilder().setHeader(state.header()));
        };
    }

    private Effect evaluateRole(State state) {
        var table = QuotaTable.of(state);
        var quota = request.getRoleQuota();
        var role = quota.getRole();
        var limits = LongStream.of(
                        quota.getMaxRequestsPerSecond(),
                        quota.getMaxWritesPerSecond(),
                        quota.getMaxWriteBytesPerSecond(),
                        quota.getMaxWatches(),
                        quota.getMaxLeases())
                .summaryStatistics();
        EtcdError.INVALID_QUOTA.throwIf(limits.getMin() < 0, "a limit is negative");
        EtcdError.INVALID_QUOTA.throwIf(role.equals(AuthState.ROOT), "the root role cannot be limited");
        EtcdError.INVALID_QUOTA.throwIf(
                quota.getRoleBytes().size() > MAX_PREFIX_BYTES,
                "the name is longer than " + MAX_PREFIX_BYTES + " bytes");
        boolean removes = limits.getMax() == 0;
        EtcdError.ROLE_NOT_FOUND.throwIf(!removes && AuthState.of(state).role(role) == null);
        EtcdError.TOO_MANY_QUOTAS.throwIf(
                !removes && table.sizeWithRole(role) > MAX_QUOTAS, "the limit is " + MAX_QUOTAS);
        return () -> {
            if (removes) table.removeRole(role);
            else table.put(quota);
            return Result.of(QuotaSetResponse.newBuilder().setHeader(state.header()));
        };
    }
}
