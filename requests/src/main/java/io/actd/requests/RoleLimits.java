package io.actd.requests;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.actd.actors.api.ReadApi;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.quota.Tenant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the rates and the number of watches that the quotas of roles allow each user on this member. It keeps state only
 * for users that have such a limit. Thread-safe.
 */
public final class RoleLimits {
    private final ReadApi member;
    private final Authenticator authenticator;
    private final Map<String, UserRates> rates = new ConcurrentHashMap<>();
    /** By user. Guarded by this. */
    private final Multiset<String> watches = HashMultiset.create();

    RoleLimits(ReadApi member, Authenticator authenticator) {
        this.member = member;
        this.authenticator = authenticator;
    }

    private @Nullable Tenant tenant(Caller caller) {
        var quotas = member.state().quotas();
        var user = quotas.hasRoles() ? authenticator.userName(caller) : null;
        return user == null ? null : quotas.tenant(user, member.state().auth());
    }

    /**
     * Counts a client's call, or fails it if its user has exceeded a rate. Status, logins, keep-alives and watch streams are
     * exempt, because a client that cannot make them loses its leases and watches.
     */
    void admit(RpcMethod<?> method, Call call) {
        var tenant = tenant(call.caller());
        var request = call.operation.request();
        if (tenant == null
                || call.outcome.isDone()
                || call.policy.priority() == Operation.Priority.STATUS
                || method.descriptor().isClientStreaming()
                || request instanceof AuthenticateRequest) return;
        long now = call.state().clock().nanoTime();
        var used = rates.get(tenant.user());
        if (used == null) {
            rates.keySet().removeIf(user -> member.state().auth().user(user) == null);
            used = rates.computeIfAbsent(tenant.user(), user -> new UserRates(now));
        }
        boolean writes = call.policy.idempotence() != Operation.Idempotence.READ_ONLY;
        var exceeded = used.tryAcquire(tenant.limits(), writes, request.getSerializedSize(), now);
        if (exceeded != null)
            call.fail(RpcException.of(error(EtcdError.RATE_EXCEEDED, tenant, exceeded.limit()))
                    .retryAfter(exceeded.retryAfter()));
    }

    private static RequestException error(EtcdError error, Tenant tenant, String limit) {
        return new RequestException(error, "user \"" + tenant.user() + "\" is limited to " + limit);
    }

    /** Returns the count for a new watch stream. It must be closed. */
    public static Watches forWatches(Call call) {
        return call.processor().roleLimits.new Watches(call.caller());
    }

    /** The watches of one stream. Those that it had before its user got a limit count from its next watch on. */
    public final class Watches {
        private final Caller caller;
        // Written under the lock of the enclosing instance.
        private String user = "";
        private volatile int counted;
        private boolean closed;

        private Watches(Caller caller) {
            this.caller = caller;
        }

        /** Counts a new watch, with which the stream has this many. Returns the error instead if that exceeds the limit. */
        public @Nullable RequestException tryGrowTo(int count) {
            var tenant = tenant(caller);
            if (tenant == null || tenant.limits().getMaxWatches() == 0) return null;
            long limit = tenant.limits().getMaxWatches();
            synchronized (RoleLimits.this) {
                if (closed) return null;
                user = tenant.user();
                boolean fits = (long) watches.count(user) - counted + count <= limit;
                set(fits ? count : count - 1);
                return fits ? null : error(EtcdError.QUOTA_EXCEEDED, tenant, limit + " watches");
            }
        }

        /** A watch has ended, and this many are left. */
        public void shrinkTo(int count) {
            if (counted <= count) return;
            synchronized (RoleLimits.this) {
                if (!closed) set(count);
            }
        }

        /** The stream has ended. */
        public void close() {
            synchronized (RoleLimits.this) {
                set(0);
                closed = true;
            }
        }

        private void set(int count) {
            watches.setCount(user, watches.count(user) - counted + count);
            counted = count;
        }
    }
}
