package io.actd.client;

import io.actd.client.ErrorClassifier.Next;
import io.actd.protocol.api.AuthGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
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
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One request with all its attempts. It completes within its timeout, whatever the servers and the network do.
 *
 * <p>If an attempt was never sent, or a member rejected it before proposing it, the request is retried at the next
 * endpoint. Once it has been sent, the store may have executed it, so it is retried only if it is idempotent. Only
 * idempotent requests are hedged, that is, also sent to a second endpoint while the first has not responded.
 *
 * <p>The future completes on a network thread: callers must switch threads before they run application code.
 */
final class Call<Q, A, R> extends CompletableFuture<R> {
    /** Whether a request may be executed twice. */
    enum Effect {
        /** The request changes nothing. */
        READ,
        /** A second execution is harmless. */
        REPEATABLE,
        /** The request is retried only if it was certainly not executed. */
        ONCE
    }

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
    private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(20).toNanos();
    private static final int LONGEST_PAUSE = 4;
    private static final int LOGINS = 3;

    private final ActiveCalls calls;
    private final MethodDescriptor<Q, A> method;
    private final Q request;
    private final Function<A, R> result;
    private final Effect effect;
    private final long deadline;
    private final long patienceNanos;

    /** The nanoTime at which {@link #tick} next has work. Until then it takes no lock. */
    private volatile long due;

    // This field and all below are guarded by this.
    private final List<Attempt> running = new ArrayList<>(2);
    private final Set<Endpoint> tried = new HashSet<>(4);
    private final Map<String, String> failures = new LinkedHashMap<>(4);
    private boolean over;
    private boolean mayBeDone;
    private boolean paused;
    private long resumeAt;
    private int rounds;
    private int logins;

    Call(
            ActiveCalls calls,
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, R> result,
            Effect effect,
            Duration timeout) {
        this.calls = calls;
        this.method = method;
        this.request = request;
        this.result = result;
        this.effect = effect;
        this.deadline = System.nanoTime() + timeout.toNanos();
        this.due = deadline;
        this.patienceNanos = Math.min(calls.settings().patience().toNanos(), timeout.toNanos() / 3);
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

    private void dueBy(long nanos) {
        if (nanos - due < 0) due = nanos;
    }

    void next() {
        Endpoint endpoint;
        synchronized (this) {
            if (over || isDone()) return;
            endpoint = calls.endpoints().next(tried);
            if (endpoint == null) {
                if (!running.isEmpty()) return;
                tried.clear();
                paused = true;
                resumeAt = System.nanoTime() + (FIRST_PAUSE_NANOS << Math.min(rounds++, LONGEST_PAUSE));
                dueBy(resumeAt);
                return;
            }
            tried.add(endpoint);
        }
        if (method == AuthGrpc.getAuthenticateMethod()) {
            begin(endpoint, "");
            return;
        }
        var token = calls.tokens().current();
        if (token.isDone() && !token.isCompletedExceptionally()) {
            begin(endpoint, token.join());
        } else {
            token.whenComplete((text, failure) -> {
                if (failure == null) begin(endpoint, text);
                else fail(failure instanceof CompletionException e && e.getCause() != null ? e.getCause() : failure);
            });
        }
    }

    private void begin(Endpoint endpoint, String token) {
        var attempt = new Attempt(endpoint, token);
        synchronized (this) {
            if (over || isDone()) return;
            running.add(attempt);
            dueBy(attempt.patientUntil);
        }
        endpoint.wake();
        attempt.start();
    }

    private void finish(A answer) {
        R value;
        try {
            value = result.apply(answer);
        } catch (StoreException e) {
            fail(e);
            return;
        }
        complete(value);
        end();
    }

    private void fail(Throwable failure) {
        completeExceptionally(failure);
        end();
    }

    /** Cancels all attempts that are still running. */
    private void end() {
        calls.ended(this);
        List<Attempt> others;
        synchronized (this) {
            over = true;
            if (running.isEmpty()) return;
            others = List.copyOf(running);
        }
        others.forEach(Attempt::cancel);
    }

    @Override
    public boolean cancel(boolean mayInterrupt) {
        boolean first = super.cancel(mayInterrupt);
        end();
        return first;
    }

    /**
     * Checks the deadline, the backoff and the hedge delay of each attempt. {@link ActiveCalls} calls it every few
     * milliseconds; there is no other timer.
     */
    void tick(long now) {
        if (now - due < 0) return;
        boolean resume = false;
        boolean conclude = false;
        var silent = new ArrayList<Attempt>(0);
        synchronized (this) {
            if (over) return;
            if (now - deadline >= 0) {
                over = true;
                conclude = running.isEmpty();
                silent.addAll(running);
            } else {
                resume = paused && now - resumeAt >= 0;
                if (resume) paused = false;
                due = deadline;
                if (paused) dueBy(resumeAt);
                for (var attempt : running) {
                    if (attempt.isSilent(now)) silent.add(attempt);
                    else if (!attempt.noticed) dueBy(attempt.patientUntil);
                }
            }
        }
        if (conclude) conclude();
        else if (resume) next();
        for (var attempt : silent) {
            if (now - deadline >= 0) attempt.cancel();
            else onSilence(attempt);
        }
    }

    private void onSilence(Attempt attempt) {
        calls.endpoints().avoid(attempt.endpoint);
        if (calls.endpoints().isOne()) return;
        if (!attempt.sent) attempt.cancel();
        else if (effect != Effect.ONCE) next();
    }

    /** Fails the call after its deadline, once all attempts have closed and it is known whether each was sent. */
    private void conclude() {
        String reasons;
        boolean unknown;
        synchronized (this) {
            unknown = mayBeDone && effect != Effect.READ;
            reasons = failures.isEmpty() ? "no response" : String.join("; ", failures.values());
        }
        fail(
                unknown
                        ? new OutcomeUnknownException("timed out, the request may have been executed: " + reasons, "UNKNOWN")
                        : new StoreUnavailableException("no endpoint responded in time: " + reasons, "UNAVAILABLE"));
    }

    private void closed(Attempt attempt, Status status) {
        var next = attempt.sent ? ErrorClassifier.next(status) : Next.ELSEWHERE;
        boolean last;
        boolean timeIsUp;
        synchronized (this) {
            running.remove(attempt);
            last = running.isEmpty();
            if (next == Next.UNKNOWN) mayBeDone = true;
            failures.put(attempt.endpoint.url, attempt.reason(status));
            if (next == Next.LOGIN && (!calls.tokens().areUsed() || ++logins > LOGINS)) next = Next.REFUSED;
            if (next == Next.LOGIN) tried.remove(attempt.endpoint);
            timeIsUp = over;
        }
        if (isDone()) return;
        if (timeIsUp) {
            if (next == Next.REFUSED) fail(ErrorClassifier.exception(status));
            else if (last) conclude();
            return;
        }
        switch (next) {
            case REFUSED -> fail(ErrorClassifier.exception(status));
            case LOGIN -> {
                calls.tokens().expired(attempt.token);
                next();
            }
            case ELSEWHERE -> {
                calls.endpoints().avoid(attempt.endpoint);
                next();
            }
            case UNKNOWN -> {
                calls.endpoints().avoid(attempt.endpoint);
                if (effect == Effect.ONCE)
                    fail(new OutcomeUnknownException(
                            "the request may have been executed: " + attempt.reason(status),
                            status.getCode().name()));
                else next();
            }
        }
    }

    /** One attempt to send the request to one endpoint. */
    private final class Attempt extends ClientCall.Listener<A> {
        final Endpoint endpoint;
        final String token;
        private final long patientUntil = System.nanoTime() + patienceNanos;
        private final ClientCall<Q, A> call;
        private boolean noticed;
        private volatile boolean givenUp;
        private @Nullable A answer;
        /** Whether any part of the request may have reached the network. */
        volatile boolean sent;

        Attempt(Endpoint endpoint, String token) {
            this.endpoint = endpoint;
            this.token = token;
            this.call = endpoint.channel.newCall(
                    method, CallOptions.DEFAULT.withStreamTracerFactory(new ClientStreamTracer.Factory() {
                        @Override
                        public ClientStreamTracer newClientStreamTracer(
                                ClientStreamTracer.StreamInfo info, Metadata headers) {
                            return new ClientStreamTracer() {
                                @Override
                                public void outboundHeaders() {
                                    sent = true;
                                }
                            };
                        }
                    }));
        }

        void start() {
            boolean started = false;
            try {
                call.start(this, headers(token, ProtoConverter.needsLeader(request)));
                started = true;
                call.request(2);
                call.sendMessage(request);
                if (method.getType() == MethodType.UNARY) call.halfClose();
            } catch (IllegalStateException e) {
                // Another thread has cancelled the call. gRPC calls onClose only for calls that were started.
                if (!started) closed(this, Status.CANCELLED);
            }
        }

        /** Returns true once, when there has been no response for longer than {@link Settings#patience}. */
        boolean isSilent(long now) {
            if (noticed || now - patientUntil < 0) return false;
            noticed = true;
            return true;
        }

        void cancel() {
            givenUp = true;
            call.cancel("attempt abandoned", null);
        }

        String reason(Status status) {
            return endpoint.url + ": "
                    + (!givenUp ? ErrorClassifier.text(status) : sent ? "no response" : "no connection");
        }

        @Override
        public void onMessage(A message) {
            if (method.getType() == MethodType.UNARY) answer = message;
            else if (ProtoConverter.isAnswer(message)) finish(message);
            else call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.isOk() && answer != null) {
                synchronized (Call.this) {
                    running.remove(this);
                }
                finish(answer);
            } else {
                closed(this, status.isOk() ? Status.INTERNAL.withDescription("closed without a response") : status);
            }
        }
    }
}
