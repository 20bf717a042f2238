package io.actd.extensions.quota;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.ApplyStep;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Command.Effect;
import io.actd.statemachine.operation.Command.Writes;
import io.actd.statemachine.operation.Operation.Result;
import io.actd.statemachine.operation.State;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Enforces the replicated quotas on every command, by judging the writes that its effect declares. */
final class QuotaStep implements ApplyStep {
    /** Adds this member's default limits to the entry, because members differ in their space and heap. */
    @Override
    public void prepare(State state, InternalRaftRequest.Builder entry, Command command, @Nullable RequestId id) {
        var defaults = QuotaTable.of(state).defaults();
        if (defaults != null) entry.setQuotaDefaults(defaults);
    }

    /**
     * Returns whether the command's user is not a tenant. A tenant may run out of space while there is still enough for
     * the others.
     */
    @Override
    public boolean mayRaiseAlarm(State state, InternalRaftRequest entry) {
        return tenant(state, entry) == null;
    }

    /**
     * Applies the entry, without its limit on kept results unless its user is a tenant. A later step limits the results
     * that it keeps for retries to the size in the entry. That limit is only meant for tenants.
     */
    @Override
    public Result apply(
            State state, InternalRaftRequest entry, Command command, Function<InternalRaftRequest, Result> next) {
        if (!entry.hasQuotaDefaults() || entry.getClientRequestId().isEmpty() || tenant(state, entry) != null) {
            return next.apply(entry);
        }
        var unlimited = entry.getQuotaDefaults().toBuilder().clearRequestIdBytes();
        return next.apply(entry.toBuilder().setQuotaDefaults(unlimited).build());
    }

    @Override
    public Effect evaluate(State state, InternalRaftRequest entry, Effect effect) {
        var quotas = QuotaTable.of(state);
        if (quotas.isEmpty()) return effect;
        var check = new QuotaCheck(quotas, state.store(), entry.getQuotaDefaults());
        switch (effect.writes()) {
            case Writes.Events(var forEach) -> {
                if (quotas.prefixes().isEmpty()) return effect;
                forEach.accept(change -> {
                    var kv = change.getKv();
                    if (change.getType() == Event.EventType.DELETE) check.delete(kv.getKey());
                    else check.put(kv.getKey(), kv.getValue().size());
                });
                check.check();
                return effect;
            }
            case Writes.Operations writes -> {
                check.check(writes.ops());
                var tenant = writes.leaseId() == 0 ? null : tenant(state, entry);
                if (tenant == null) return effect;
                var leases = LeaseTable.of(state);
                checkLeases(leases, tenant, tenant.maxLeases(entry.getQuotaDefaults()), writes);
                return Effect.writing(writes, () -> {
                    var result = effect.apply();
                    leases.setOwner(writes.leaseId(), tenant.id());
                    return result;
                });
            }
        }
    }

    /**
     * Throws {@code QUOTA_EXCEEDED} if a new lease would exceed the tenant's limit. A tenant at its limit may still put
     * a key with a TTL again, because the lease of the earlier put then ends.
     */
    private static void checkLeases(LeaseTable leases, Tenant tenant, long limit, Writes.Operations writes) {
        if (leases.countOwnedBy(tenant.id()) < limit) return;
        Set<ByteString> movedKeys = writes.ops().stream()
                .filter(RequestOp::hasRequestPut)
                .map(op -> op.getRequestPut().getKey())
                .collect(Collectors.toCollection(() -> new TreeSet<>(QuotaTable.KEY_ORDER)));
        boolean replacesLease = movedKeys.stream()
                .map(leases::leaseOf)
                .filter(Objects::nonNull)
                .distinct()
                .anyMatch(old -> old.isImplicit()
                        && old.ownerId() == tenant.id()
                        && Iterables.all(leases.keysOf(old.leaseId()), movedKeys::contains));
        EtcdError.QUOTA_EXCEEDED.throwIf(
                !replacesLease, "user \"" + tenant.user() + "\" is limited to " + limit + " leases");
    }

    private static @Nullable Tenant tenant(State state, InternalRaftRequest entry) {
        var quotas = QuotaTable.of(state);
        return quotas.hasTenants() ? quotas.tenant(AuthInfo.of(entry.getHeader()), AuthState.of(state)) : null;
    }
}
