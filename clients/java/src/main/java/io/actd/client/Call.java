package io.actd.client;

import io.actd.client.ErrorClassifier.Action;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Pushback;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One request with all its attempts. It completes within its timeout, whatever the servers and the network do.
 *
 * <p>If an attempt was never sent, or a member rejected it before proposing it, the request is retried at the next
 * endpoint; after a {@link Pushback}, with a delay. Once it has been sent, the store may have executed it, so it is
 * retried only if it is idempotent or has a request ID. Only those requests are hedged, that is, also sent to a second
 * endpoint while the first has not responded.
 *
 * <p>The future completes on a network thread: callers must switch threads before they run application code.
 */
final class Call<Q, A, R> extends CompletableFuture<R> {
    /** Whether a request may be executed twice. */
    enum Idempotency {
        /** The request changes nothing. */
        READ_ONLY,
        /** Changes nothing, and asks whether the cluster has actd's extensions. Interceptors do not see it. */
        REQUEST_ID_PROBE,
        /** A second execution is harmless. */
        IDEMPOTENT,
        /** Without a request ID, the request is retried only if it was certainly not executed. */
        AT_MOST_ONCE
    }

    /** The phases of a call, in their order. Only a backoff returns to the phase before it. */
    private enum Phase {
        /** Waits to learn whether the cluster supports request IDs. A request that needs no extension skips this. */
        PROBING,
        /** Waits before it probes again, because the cluster has not decided its version yet. */
        PROBE_BACKOFF,
        /** Starts an attempt whenever the previous one has failed or is overdue. */
        SENDING,
        /** Like {@link #SENDING}, and also starts an attempt when the backoff ends. */
        RETRY_BACKOFF,
        /** The deadline has passed. Waits for the cancelled attempts to close, which shows whether they were sent. */
        TIMED_OUT,
        /** The future is complete. */
        CLOSED;

        boolean isBackoff() {
            return this == PROBE_BACKOFF || this == RETRY_BACKOFF;
        }
    }

    static final Metadata.Key<String> TOKEN = header("token");
    private static final Metadata.Key<String> HAS_LEADER = header("hasleader");
    private static final Metadata.Key<String> REQUEST_ID = header(RequestId.HEADER);
    private static final long INITIAL_BACKOFF_NANOS = Duration.ofMillis(20).toNanos();
    private static final int MAX_BACKOFF_SHIFT = 4;
    private static final int MAX_LOGINS = 3;
    private static final int MAX_NEW_IDS = 3;

    /**
     * The deadline that gRPC sends and enforces is this much later, so that {@link #tick} ends the call and gives the
     * reasons.
     */
    private static final long DEADLINE_MARGIN_MILLIS = 500;

    private final ActiveCalls calls;
    private final MethodDescriptor<Q, A> method;
    private final Q request;
    /**
     * Metadata that changes what a write does. etcd would ignore it, so it is sent only to a cluster that supports it.
     */
    private final Metadata extensionHeaders;

    private final Function<A, R> result;
    private final Idempotency idempotency;
    private final Interception interception;
    private final int maxResponseBytes;
    private final long deadline;
    private final long hedgeDelayNanos;

    /** The nanoTime at which {@link #tick} next has work. Until then it takes no lock. */
    private volatile long nextTickNanos;

    // This field and all below are guarded by this.
    private final List<Attempt> running = new ArrayList<>(2);
    private final Set<Endpoint> tried = new HashSet<>(4);
    private final Map<String, String> failures = new LinkedHashMap<>(4);
    private Phase phase;
    /** Whether an attempt that has closed may have been executed. It never becomes false again. */
    private boolean mayBeExecuted;
    /** The nanoTime at which the backoff ends. It is valid only during one. */
    private long resumeAt;

    private int rounds;
    private int logins;
    private @Nullable String requestId;
    private int newIds;

    Call(
            ActiveCalls calls,
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, R> result,
            Idempotency idempotency,
            Duration timeout,
            Metadata extensionHeaders,
            int maxResponseBytes) {
        this.calls = calls;
        this.method = method;
        this.request = request;
        this.extensionHeaders = extensionHeaders;
        this.maxResponseBytes = maxResponseBytes;
        this.result = result;
        this.idempotency = idempotency;
        this.interception = new Interception(
                method.getFullMethodName(),
                idempotency == Idempotency.REQUEST_ID_PROBE
                        ? List.of()
                        : calls.settings().interceptors(),
                this);
        this.deadline = System.nanoTime() + timeout.toNanos();
        this.nextTickNanos = deadline;
        this.hedgeDelayNanos = Math.min(calls.settings().hedgeDelay().toNanos(), timeout.toNanos() / 3);
        this.phase = wantsId() || needsExtensions() ? Phase.PROBING : Phase.SENDING;
    }

    /**
     * The headers of every request and watch. With {@code hasleader}, a member without a leader rejects the request at
     * once.
     */
    static Metadata headers(String token, boolean needsLeader) {
        var headers = new Metadata();
        if (!token.isEmpty()) headers.put(TOKEN, token);
        if (needsLeader) headers.put(HAS_LEADER, "true");
        return headers;
    }

    static Metadata.Key<String> header(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private void scheduleTickBy(long nanos) {
        if (nanos - nextTickNanos < 0) nextTickNanos = nanos;
    }

    /** Starts the call, or continues it after a backoff. */
    void start() {
        if (phase() == Phase.PROBING) probe();
        else tryNextEndpoint();
    }

    private synchronized Phase phase() {
        return phase;
    }

    /** Returns whether no further attempt may start. The future completes a moment before the phase is closed. */
    private synchronized boolean hasEnded() {
        return phase == Phase.TIMED_OUT || isDone();
    }

    private boolean wantsId() {
        // Lease calls are retried even without an ID. But a second grant leaves an unused lease, and a second
        // revocation may hit a new lease with the same ID.
        return (idempotency == Idempotency.AT_MOST_ONCE || LeaseGrpc.SERVICE_NAME.equals(method.getServiceName()))
                && RequestIds.appliesTo(method);
    }

    private boolean needsExtensions() {
        return !extensionHeaders.keys().isEmpty();
    }

    private void probe() {
        if (hasEnded()) return;
        var ids = calls.requestIds();
        boolean needsSupport = needsExtensions();
        ids.whenKnown(needsSupport, () -> {
            var unsupported = needsSupport ? ids.whyUnsupported() : null;
            if (!ids.isKnown() || unsupported instanceof StoreUnavailableException) {
                probe();
            } else if (unsupported != null) {
                // A new cluster is not capable until its leader knows the versions of all members.
                boolean mayChange = EtcdError.NOT_CAPABLE.text().equals(unsupported.getMessage());
                if (mayChange && deadline - System.nanoTime() > 2 * (INITIAL_BACKOFF_NANOS << MAX_BACKOFF_SHIFT)) {
                    backOff();
                } else {
                    fail(unsupported);
                }
            } else {
                onProbed(wantsId() ? ids.next() : null);
            }
        });
    }

    private void onProbed(@Nullable String id) {
        synchronized (this) {
            if (phase != Phase.PROBING) return;
            phase = Phase.SENDING;
            requestId = id;
        }
        tryNextEndpoint();
    }

    /** Whether an attempt has been executed, or may still be, without this call knowing the result. */
    private synchronized boolean isInDoubt() {
        return mayBeExecuted || !running.isEmpty();
    }

    private synchronized void backOff() {
        resumeAfter(INITIAL_BACKOFF_NANOS << Math.min(rounds++, MAX_BACKOFF_SHIFT));
    }

    /**
     * Without time for another attempt, the call lasts until its deadline, so that a caller's own loop is slowed down
     * too.
     */
    private synchronized void backOff(Pushback pushback, Endpoint rejecting) {
        tried.remove(rejecting);
        long remainingNanos = deadline - System.nanoTime();
        resumeAfter(pushback.delayNanos(rounds++, remainingNanos, ThreadLocalRandom.current())
                .orElse(remainingNanos));
    }

    private synchronized void resumeAfter(long nanos) {
        long at = System.nanoTime() + nanos;
        if (!phase.isBackoff() || at - resumeAt > 0) resumeAt = at;
        phase = switch (phase) {
            case PROBING -> Phase.PROBE_BACKOFF;
            case SENDING -> Phase.RETRY_BACKOFF;
            case PROBE_BACKOFF, RETRY_BACKOFF, TIMED_OUT, CLOSED -> phase;
        };
        scheduleTickBy(resumeAt);
    }

    private boolean isWrite() {
        return idempotency == Idempotency.IDEMPOTENT || idempotency == Idempotency.AT_MOST_ONCE;
    }

    private synchronized boolean isRepeatable() {
        return idempotency != Idempotency.AT_MOST_ONCE || requestId != null;
    }

    private void tryNextEndpoint() {
        Endpoint endpoint;
        synchronized (this) {
            if (hasEnded()) return;
            endpoint = calls.endpoints().next(tried);
            if (endpoint == null) {
                // The running attempts may never get a response, so the other endpoints are tried again.
                tried.clear();
                for (var attempt : running) tried.add(attempt.endpoint);
                backOff();
                return;
            }
            tried.add(endpoint);
        }
        if (method == AuthGrpc.getAuthenticateMethod()) {
            startAttempt(endpoint, "");
            return;
        }
        var token = calls.authToken().current();
        if (token.isDone() && !token.isCompletedExceptionally()) {
            startAttempt(endpoint, token.join());
        } else {
            token.whenComplete((text, failure) -> {
                if (failure == null) startAttempt(endpoint, text);
                else onLoginFailed(endpoint, Store.unwrap(failure));
            });
        }
    }

    private void onLoginFailed(Endpoint endpoint, Throwable failure) {
        synchronized (this) {
            // The login is shared and has its own deadline, so this call may have time for another one.
            // For a write in doubt, any error of the login would claim that nothing was written.
            if (failure instanceof StoreUnavailableException || (isWrite() && isInDoubt())) {
                failures.put(endpoint.url, endpoint.url + ": login failed: " + failure.getMessage());
                tried.remove(endpoint);
                backOff();
                return;
            }
        }
        fail(failure);
    }

    private void startAttempt(Endpoint endpoint, String token) {
        var attempt = new Attempt(endpoint, token);
        synchronized (this) {
            if (hasEnded()) return;
            // A hedge may have been on its way here while the request lost its ID.
            if (!isRepeatable() && isInDoubt()) return;
            running.add(attempt);
            attempt.sentId = idempotency == Idempotency.REQUEST_ID_PROBE ? "probe" : requestId;
            scheduleTickBy(attempt.hedgeAtNanos);
        }
        endpoint.reconnectIfFailed();
        attempt.start();
    }

    private void succeed(A response) {
        interception.onResponse(request, response);
        R value;
        try {
            value = result.apply(response);
        } catch (StoreException e) {
            fail(e);
            return;
        }
        complete(value);
        cancelAttempts();
    }

    private void fail(Throwable failure) {
        completeExceptionally(failure);
        cancelAttempts();
    }

    /** Cancels all attempts that are still running. */
    private void cancelAttempts() {
        calls.remove(this);
        List<Attempt> others;
        synchronized (this) {
            phase = Phase.CLOSED;
            if (running.isEmpty()) return;
            others = List.copyOf(running);
        }
        others.forEach(Attempt::cancel);
    }

    @Override
    public boolean cancel(boolean mayInterrupt) {
        boolean first = super.cancel(mayInterrupt);
        cancelAttempts();
        return first;
    }

    /**
     * Checks the deadline, the backoff and the hedge delay of each attempt. {@link ActiveCalls} calls it every few
     * milliseconds.
     */
    void tick(long now) {
        if (now - nextTickNanos < 0) return;
        if (now - deadline >= 0) {
            onDeadline();
            return;
        }
        boolean resume;
        var overdue = new ArrayList<Attempt>(0);
        synchronized (this) {
            if (hasEnded()) return;
            resume = phase.isBackoff() && now - resumeAt >= 0;
            if (resume) phase = phase == Phase.PROBE_BACKOFF ? Phase.PROBING : Phase.SENDING;
            nextTickNanos = deadline;
            if (phase.isBackoff()) scheduleTickBy(resumeAt);
            for (var attempt : running) {
                if (attempt.becameOverdue(now)) overdue.add(attempt);
                else if (!attempt.overdueReported) scheduleTickBy(attempt.hedgeAtNanos);
            }
        }
        if (resume) start();
        overdue.forEach(this::onOverdue);
    }

    private void onDeadline() {
        Phase before;
        List<Attempt> open;
        synchronized (this) {
            if (phase == Phase.TIMED_OUT || phase == Phase.CLOSED) return;
            before = phase;
            phase = Phase.TIMED_OUT;
            open = List.copyOf(running);
        }
        if (before == Phase.PROBING || before == Phase.PROBE_BACKOFF) {
            failWithTimeout(calls.requestIds().failureReasons());
        } else if (open.isEmpty()) {
            failWithTimeout(failureReasons());
        } else {
            open.forEach(Attempt::cancel);
        }
    }

    private void onOverdue(Attempt attempt) {
        calls.endpoints().failOver(attempt.endpoint);
        attempt.endpoint.onCallOverdue();
        if (calls.endpoints().isSingle()) return;
        if (!attempt.sent) attempt.cancel();
        else if (isRepeatable()) tryNextEndpoint();
    }

    /** Fails the call after its deadline, once all attempts have closed and it is known whether each was sent. */
    private void failWithTimeout(String reasons) {
        fail(
                isWrite() && isInDoubt()
                        ? new OutcomeUnknownException(
                                "timed out, the request may have been executed: " + reasons, "UNKNOWN")
                        : new StoreUnavailableException("no endpoint responded in time: " + reasons, "UNAVAILABLE"));
    }

    /** Says what has gone wrong at each endpoint so far. */
    synchronized String failureReasons() {
        if (!failures.isEmpty()) return String.join("; ", failures.values());
        if (running.isEmpty()) return "no response";
        return running.get(0).endpoint.url + (running.get(0).sent ? ": no response" : ": no connection");
    }

    /** Decides what follows when the store has rejected an attempt that had a request ID. */
    private synchronized Action onRejectedWithId(Status status) {
        String error = ErrorClassifier.text(status);
        boolean wrongTime = calls.requestIds().adjustClock(error);
        if (isInDoubt()) {
            // Another attempt may have been applied, and only the result that the store has kept for the ID can tell.
            if (running.isEmpty() && error.startsWith(EtcdError.REQUEST_ID_TOO_OLD.text())) return Action.RESULT_LOST;
            return ErrorClassifier.holdsForAllAttempts(status) ? Action.REJECTED : Action.FAIL_OVER;
        }
        if (!wrongTime && !error.equals(EtcdError.NOT_CAPABLE.text())) return Action.REJECTED;
        // Nothing was applied, so the request can start again with another ID, or without one.
        requestId = wrongTime && ++newIds <= MAX_NEW_IDS ? calls.requestIds().next() : null;
        return Action.FAIL_OVER;
    }

    /** Without a request ID, the rejection of one attempt does not tell whether another one was applied. */
    private synchronized Action onRejectedWithoutId(Status status) {
        // Callers must learn that their lease is gone, and its keys are gone with it.
        if (!isInDoubt() || status.getCode() == Status.Code.NOT_FOUND) return Action.REJECTED;
        return running.isEmpty() ? Action.RESULT_LOST : Action.FAIL_OVER;
    }

    private synchronized void recordFailure(Attempt attempt, Status status, Action action) {
        if (action == Action.OUTCOME_UNKNOWN || action == Action.RESULT_LOST) mayBeExecuted = true;
        // An attempt that the deadline cut short knows less than the one before it.
        if (attempt.abandoned && !attempt.sent) failures.putIfAbsent(attempt.endpoint.url, attempt.reason(status));
        else failures.put(attempt.endpoint.url, attempt.reason(status));
    }

    /**
     * Decides what follows a failed attempt, given the other attempts of this call.
     *
     * @param action what the status alone calls for
     */
    private synchronized Action decide(Attempt attempt, Status status, Action action) {
        if (action != Action.LOGIN && action != Action.REJECTED) return action;
        if (action == Action.LOGIN && calls.authToken().canReplace(attempt.token) && ++logins <= MAX_LOGINS) {
            tried.remove(attempt.endpoint);
            return Action.LOGIN;
        }
        if (!isWrite()) return Action.REJECTED;
        return attempt.sentId != null ? onRejectedWithId(status) : onRejectedWithoutId(status);
    }

    private void onAttemptClosed(Attempt attempt, Status status, Metadata trailers) {
        var pushback = Pushback.of(status, trailers);
        var action = attempt.sent ? ErrorClassifier.classify(status) : Action.FAIL_OVER;
        if (pushback.isPresent()) action = Action.BACK_OFF;
        boolean last;
        boolean timedOut;
        synchronized (this) {
            running.remove(attempt);
            last = running.isEmpty();
            recordFailure(attempt, status, action);
            action = decide(attempt, status, action);
            timedOut = phase == Phase.TIMED_OUT;
        }
        if (isDone()) return;
        if (timedOut) {
            if (action == Action.REJECTED) fail(ErrorClassifier.toException(status));
            else if (last) failWithTimeout(failureReasons());
            return;
        }
        switch (action) {
            case REJECTED -> fail(ErrorClassifier.toException(status));
            case RESULT_LOST ->
                fail(new OutcomeUnknownException(
                        ErrorClassifier.text(status), status.getCode().name()));
            case LOGIN -> {
                calls.authToken().invalidate(attempt.token);
                tryNextEndpoint();
            }
            case BACK_OFF -> {
                // Another member may have less load, but has the same rate limits.
                if (EtcdError.TOO_MANY_REQUESTS.text().equals(status.getDescription())) {
                    calls.endpoints().failOver(attempt.endpoint);
                }
                backOff(pushback.orElseThrow(), attempt.endpoint);
            }
            case FAIL_OVER -> {
                calls.endpoints().failOver(attempt.endpoint);
                tryNextEndpoint();
            }
            case OUTCOME_UNKNOWN -> {
                calls.endpoints().failOver(attempt.endpoint);
                if (!isRepeatable()) {
                    fail(new OutcomeUnknownException(
                            "the request may have been executed: " + attempt.reason(status),
                            status.getCode().name()));
                } else {
                    tryNextEndpoint();
                }
            }
        }
    }

    private CallOptions options() {
        var own = Deadline.after(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
        return CallOptions.DEFAULT
                .withMaxInboundMessageSize(maxResponseBytes)
                .withDeadline(own.offset(DEADLINE_MARGIN_MILLIS, TimeUnit.MILLISECONDS));
    }

    /** One attempt to send the request to one endpoint. */
    private final class Attempt extends ClientCall.Listener<A> {
        final Endpoint endpoint;
        final String token;
        private final long hedgeAtNanos = System.nanoTime() + hedgeDelayNanos;
        private final ClientCall<Q, A> call;
        private final CompletableFuture<Void> started = new CompletableFuture<>();
        private boolean overdueReported;
        private volatile boolean abandoned;
        private @Nullable A response;
        /** Whether any part of the request may have reached the network, or may still reach it. */
        volatile boolean sent;
        /** The request ID in the headers, if any. */
        volatile @Nullable String sentId;

        Attempt(Endpoint endpoint, String token) {
            this.endpoint = endpoint;
            this.token = token;
            this.call = endpoint.channel.newCall(
                    method, options().withStreamTracerFactory(new ClientStreamTracer.Factory() {
                        @Override
                        public ClientStreamTracer newClientStreamTracer(
                                ClientStreamTracer.StreamInfo info, Metadata headers) {
                            return new ClientStreamTracer() {
                                /** {@code outboundHeaders} is too late: it waits for room in the send buffer. */
                                @Override
                                public void streamCreated(Attributes transport, Metadata headers) {
                                    sent = true;
                                }
                            };
                        }
                    }));
        }

        void start() {
            if (abandoned) {
                onAttemptClosed(this, Status.CANCELLED, new Metadata());
                return;
            }
            try {
                var headers = headers(token, ProtoConverter.needsLeader(request));
                headers.merge(extensionHeaders);
                interception.addHeadersTo(headers);
                var id = sentId;
                if (id != null) headers.put(REQUEST_ID, id);
                call.start(this, headers);
                call.request(2);
                call.sendMessage(request);
                if (method.getType() == MethodType.UNARY) call.halfClose();
            } finally {
                started.complete(null);
            }
        }

        /** Returns true once, when there has been no response for longer than {@link Settings#hedgeDelay}. */
        boolean becameOverdue(long now) {
            if (overdueReported || now - hedgeAtNanos < 0) return false;
            overdueReported = true;
            return true;
        }

        /** A {@link ClientCall} is not thread-safe, so the cancellation takes effect only after {@link #start}. */
        void cancel() {
            abandoned = true;
            started.thenRun(() -> call.cancel("attempt abandoned", null));
        }

        String reason(Status status) {
            if (abandoned) return endpoint.url + (sent ? ": no response" : ": no connection");
            return endpoint.url + ": " + (sent ? ErrorClassifier.text(status) : endpoint.connectionFailure(status));
        }

        /** The tracer does not see a stream that the {@link KeepAliveMultiplexer} has opened. */
        @Override
        public void onReady() {
            sent = true;
        }

        @Override
        public void onMessage(A message) {
            if (method.getType() == MethodType.UNARY) response = message;
            else if (ProtoConverter.completesCall(message)) succeed(message);
            else call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.isOk() && response != null) {
                synchronized (Call.this) {
                    running.remove(this);
                    mayBeExecuted = true; // a hedge may be rejected before the call completes
                    // If this attempt was overdue too, later calls would start at an endpoint that has not responded.
                    for (var other : running) {
                        if (!other.overdueReported) continue;
                        calls.endpoints().failOver(other.endpoint);
                        other.endpoint.onCallOvertaken();
                    }
                }
                succeed(response);
            } else {
                onAttemptClosed(
                        this,
                        status.isOk() ? Status.INTERNAL.withDescription("closed without a response") : status,
                        trailers);
            }
        }
    }
}
