package io.actd.extensions.quota;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.Operation;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the rates and the number of watches that the quotas of roles allow each user on this member. It keeps state
 * only for users that have such a limit. Thread-safe.
 */
final class RoleLimits implements CallListener {
    private final Map<String, UserRates> rates = new ConcurrentHashMap<>();
    /** By user. Guarded by this. */
    private final Multiset<String> watches = HashMultiset.create();

    private static @Nullable Tenant tenant(CallContext call) {
        var state = call.state();
        var quotas = QuotaTable.of(state);
        var user = quotas.hasRoles() ? call.identity() : null;
        return user == null ? null : quotas.tenant(user, AuthState.of(state));
    }

    @Override
    public @Nullable Observer onBegin(RpcMethod<?> method, CallContext call) {
        // Observe has a watch too.
        return method.descriptor().isServerStreaming() ? new Watches(call) : null;
    }

    /**
     * Counts a client's call, or fails it if its user has exceeded a rate. Status, logins, keep-alives and watch
     * streams are exempt, because a client that cannot make them loses its leases and watches.
     */
    @Override
    public @Nullable CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
        var tenant = tenant(call);
        var request = call.operation().request();
        if (tenant == null
                || call.policy().priority() == Operation.Priority.STATUS
                || method.descriptor().isClientStreaming()
                || request instanceof AuthenticateRequest) {
            return null;
        }
        long now = call.state().clock().nanoTime();
        var used = rates.get(tenant.user());
        if (used == null) {
            rates.values().removeIf(other -> other.isRested(now));
            used = rates.computeIfAbsent(tenant.user(), user -> new UserRates(now));
        }
        boolean writes = call.policy().idempotence() != Operation.Idempotence.READ_ONLY;
        var exceeded = used.tryAcquire(tenant.limits(), writes, request.getSerializedSize(), now);
        if (exceeded == null) return null;
        throw RpcException.of(error(EtcdError.RATE_EXCEEDED, tenant, exceeded.limit()))
                .retryAfter(exceeded.retryAfter());
    }

    private static RequestException error(EtcdError error, Tenant tenant, String limit) {
        return new RequestException(error, "user \"" + tenant.user() + "\" is limited to " + limit);
    }

    /** The watches of one stream. Those that it had before its user got a limit count from its next watch on. */
    private final class Watches implements Observer {
        private final CallContext call;
        private int open;
        // Written under the lock of the enclosing instance.
        private String user = "";
        private volatile int counted;
        private boolean closed;

        private Watches(CallContext call) {
            this.call = call;
        }

        @Override
        public void onWatchCount(int count) {
            if (count >= open) growTo(count);
            else shrinkTo(count);
            open = count;
        }

        private void growTo(int count) {
            var tenant = tenant(call);
            if (tenant == null || tenant.limits().getMaxWatches() == 0) return;
            long limit = tenant.limits().getMaxWatches();
            synchronized (RoleLimits.this) {
                if (closed) return;
                user = tenant.user();
                boolean fits = (long) watches.count(user) - counted + count <= limit;
                set(fits ? count : count - 1);
                if (!fits) throw error(EtcdError.QUOTA_EXCEEDED, tenant, limit + " watches");
            }
        }

        private void shrinkTo(int count) {
            if (counted <= count) return;
            synchronized (RoleLimits.this) {
                if (!closed) set(count);
            }
        }

        @Override
        public void onEnd(GrpcStatus status) {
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
