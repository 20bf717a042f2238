package io.actd.extensions.quota;

import com.google.common.hash.Hashing;
import com.google.common.math.LongMath;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.QuotaDefaults;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.extension.RoleQuota;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.AuthInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A user other than root who has a role with a quota, or a permission within a prefix that has one.
 *
 * @param id the hash of the name; never 0
 * @param limits the lowest of each limit that the user's roles set
 * @param maxKeys how many keys the user can create; {@link Long#MAX_VALUE} if quotas do not limit that
 */
record Tenant(String user, long id, RoleQuota limits, long maxKeys) {
    /** By default, a tenant may have a lease for each key, and this many more. */
    private static final long SPARE_LEASES = 1000;

    /** Derives a tenant from the roles of a user. Returns null if the user is no tenant. */
    static @Nullable Tenant of(AuthInfo caller, AuthState auth, QuotaTable quotas) {
        var user = auth.user(caller);
        if (user == null || user.getRolesList().contains(AuthState.ROOT)) return null;
        var roles = user.getRolesList().stream()
                .map(quotas::role)
                .filter(Objects::nonNull)
                .toList();
        boolean limited = !roles.isEmpty();
        var maxKeys = new HashMap<@Nullable PrefixCounter, Long>();
        for (var roleName : user.getRolesList()) {
            var role = auth.role(roleName);
            if (role == null) continue;
            for (var permission : role.getKeyPermissionList()) {
                var counter = quotas.innermost(KeyRange.of(permission.getKey(), permission.getRangeEnd()));
                limited |= counter != null;
                if (permission.getPermType() != Permission.Type.READ) {
                    maxKeys.put(counter, orUnlimited(counter == null ? 0 : counter.quota.getMaxKeys()));
                }
            }
        }
        if (!limited) return null;
        var limits = RoleQuota.newBuilder()
                .setMaxRequestsPerSecond(lowest(roles, RoleQuota::getMaxRequestsPerSecond))
                .setMaxWritesPerSecond(lowest(roles, RoleQuota::getMaxWritesPerSecond))
                .setMaxWriteBytesPerSecond(lowest(roles, RoleQuota::getMaxWriteBytesPerSecond))
                .setMaxWatches(lowest(roles, RoleQuota::getMaxWatches))
                .setMaxLeases(lowest(roles, RoleQuota::getMaxLeases));
        long id = Hashing.sha256().hashBytes(user.getName().toByteArray()).asLong() | 1;
        return new Tenant(
                caller.user(), id, limits.build(), maxKeys.values().stream().reduce(0L, LongMath::saturatedAdd));
    }

    private static long lowest(List<RoleQuota> roles, ToLongFunction<RoleQuota> limit) {
        return roles.stream().mapToLong(limit).filter(value -> value > 0).min().orElse(0);
    }

    private static long orUnlimited(long limit) {
        return limit > 0 ? limit : Long.MAX_VALUE;
    }

    /** Returns how many leases the tenant may have. */
    long maxLeases(QuotaDefaults defaults) {
        if (limits.getMaxLeases() > 0) return limits.getMaxLeases();
        return Math.min(orUnlimited(defaults.getLeases()), LongMath.saturatedAdd(maxKeys, SPARE_LEASES));
    }
}
