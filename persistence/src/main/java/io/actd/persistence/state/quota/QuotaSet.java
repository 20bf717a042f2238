package io.actd.persistence.state.quota;

import io.actd.persistence.operation.Command;
import io.actd.persistence.operation.Permissions;
import io.actd.persistence.operation.RequestLimits;
import io.actd.persistence.operation.State;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.QuotaSetResponse;

/** Creates, replaces or removes the quota of a prefix. A limit below the current usage is accepted. */
public record QuotaSet(QuotaSetRequest request) implements Command {
    /** The number of quotas that a cluster may have. */
    public static final int MAX_QUOTAS = 1000;

    /** The length of the longest prefix with a quota. */
    public static final int MAX_PREFIX_BYTES = 256;

    @Override
    public Policy policy() {
        return Policy.write(
                Priority.ADMIN, AuditKind.ADMIN, Feature.EXTENSIONS, BlockedBy.NONE, Idempotence.IDEMPOTENT);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.INVALID_QUOTA.throwIf(!request.hasQuota(), "quota is not provided");
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireRoot();
    }

    /** The two limits above bound the table. */
    @Override
    public Cost cost(State state) {
        return Cost.LOOKUP;
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var table = QuotaTable.of(state);
        var quota = request.getQuota();
        var prefix = quota.getPrefix();
        EtcdError.INVALID_QUOTA.throwIf(quota.getMaxKeys() < 0 || quota.getMaxBytes() < 0, "a limit is negative");
        EtcdError.INVALID_QUOTA.throwIf(
                prefix.size() > MAX_PREFIX_BYTES, "the prefix is longer than " + MAX_PREFIX_BYTES + " bytes");
        boolean removes = quota.getMaxKeys() == 0 && quota.getMaxBytes() == 0;
        EtcdError.TOO_MANY_QUOTAS.throwIf(
                !removes && table.sizeWith(prefix) > MAX_QUOTAS, "the limit is " + MAX_QUOTAS);
        return () -> {
            if (removes) table.remove(prefix);
            else table.put(quota);
            return Result.of(QuotaSetResponse.newBuilder().setHeader(state.header()));
        };
    }
}
