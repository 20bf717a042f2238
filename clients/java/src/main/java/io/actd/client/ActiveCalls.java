package io.actd.client;

import io.actd.client.Call.Idempotency;
import io.actd.client.Settings.Login;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestId;
import io.actd.protocol.TokenFile;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.StatusRequest;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Starts calls and tracks those in flight. A single timer checks their deadlines; it runs only while there are calls.
 */
final class ActiveCalls {
    private static final long SWEEP_MILLIS = 10;

    private final Settings settings;
    private final Endpoints endpoints;
    private final ScheduledExecutorService timer;
    private final AuthToken authToken;
    private final RequestIds requestIds = new RequestIds(this::askForRequestIds);
    private final Set<Call<?, ?, ?>> running = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean sweeping = new AtomicBoolean();
    private volatile boolean closed;

    ActiveCalls(Settings settings, @Nullable TokenFile tokenFile, Endpoints endpoints, ScheduledExecutorService timer) {
        this.settings = settings;
        this.endpoints = endpoints;
        this.timer = timer;
        this.authToken = new AuthToken(settings.login(), tokenFile, this::login);
    }

    Settings settings() {
        return settings;
    }

    Endpoints endpoints() {
        return endpoints;
    }

    AuthToken authToken() {
        return authToken;
    }

    RequestIds requestIds() {
        return requestIds;
    }

    private Call<?, ?, Boolean> askForRequestIds() {
        return call(
                MaintenanceGrpc.getStatusMethod(),
                StatusRequest.getDefaultInstance(),
                status -> status.getStorageVersion().endsWith(RequestId.SUPPORTED_SUFFIX),
                Idempotency.REQUEST_ID_PROBE);
    }

    <Q, A, R> Call<Q, A, R> call(MethodDescriptor<Q, A> method, Q request, Function<A, R> result, Idempotency effect) {
        return call(method, request, result, effect, settings.timeout());
    }

    <Q, A, R> Call<Q, A, R> call(
            MethodDescriptor<Q, A> method, Q request, Function<A, R> result, Idempotency effect, Duration timeout) {
        return call(method, request, result, effect, timeout, new Metadata(), Integer.MAX_VALUE);
    }

    <Q, A, R> Call<Q, A, R> call(
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, R> result,
            Idempotency effect,
            Duration timeout,
            Metadata extensionHeaders,
            int maxResponseBytes) {
        var call = new Call<>(this, method, request, result, effect, timeout, extensionHeaders, maxResponseBytes);
        running.add(call);
        if (closed) {
            remove(call);
            call.completeExceptionally(closedException());
            return call;
        }
        scheduleSweep();
        call.start();
        return call;
    }

    /** Sends a request that changes nothing, and waits for the response. */
    <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
        return Store.await(call(method, request, Function.identity(), Idempotency.READ_ONLY));
    }

    /** Sends a request that must not be executed twice, and waits for the response. */
    <Q, A> A write(MethodDescriptor<Q, A> method, Q request) {
        return Store.await(call(method, request, Function.identity(), Idempotency.AT_MOST_ONCE));
    }

    private CompletableFuture<String> login(Login login) {
        var request = AuthenticateRequest.newBuilder()
                .setName(login.user())
                .setPassword(login.password())
                .build();
        var call =
                call(AuthGrpc.getAuthenticateMethod(), request, AuthenticateResponse::getToken, Idempotency.READ_ONLY);
        var token = new CompletableFuture<String>();
        call.whenComplete((text, failure) -> {
            if (failure == null) token.complete(text);
            else if (EtcdError.AUTH_NOT_ENABLED.text().equals(failure.getMessage())) token.complete("");
            else token.completeExceptionally(failure);
        });
        return token;
    }

    void remove(Call<?, ?, ?> call) {
        running.remove(call);
    }

    private void scheduleSweep() {
        if (sweeping.get() || !sweeping.compareAndSet(false, true)) return;
        if (!closed) timer.schedule(this::sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void sweep() {
        try {
            tick(System.nanoTime());
            if (!running.isEmpty()) endpoints.checkHealthIfDue(System.nanoTime());
        } finally {
            sweeping.set(false);
            if (!running.isEmpty()) scheduleSweep();
        }
    }

    /** Lets each call act on the timers that have expired at this {@link System#nanoTime}. */
    void tick(long now) {
        for (var call : running) call.tick(now);
    }

    static StoreException closedException() {
        return new StoreException("the client is closed", "CANCELLED");
    }

    void close() {
        closed = true;
        for (var call : running) {
            call.completeExceptionally(closedException());
            call.cancel(true);
        }
    }
}
