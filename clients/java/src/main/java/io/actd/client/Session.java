package io.actd.client;

import io.actd.client.internal.Threads;
import io.actd.protocol.api.LeaseGrantResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A lease that the client keeps alive. Listeners are notified as soon as it may have expired. Keys written with
 * {@link Op.Put#withSession} are deleted when the lease expires or is revoked.
 *
 * <p>The session counts as lost a fifth of its TTL before the store can expire the lease, by the local clock. The
 * application therefore learns of the loss before another process can acquire its locks. A process can still be paused
 * right after it has checked {@link #isAlive}; to be safe from that, guard writes with a lock's {@code stillHeld()}
 * condition.
 */
public final class Session implements AutoCloseable {
    /** The state of the lease, as far as the client knows. */
    public enum State {
        /** The last keep-alive succeeded. */
        ACTIVE,
        /** The last keep-alive failed, but the lease has not expired yet. */
        SUSPENDED,
        /** The lease has expired or was revoked, or may have been. This state is final: open a new session. */
        LOST
    }

    /** The period in which the lease cannot expire, counted from when its last successful keep-alive was sent. */
    private record Validity(long nanos, long millis, long durationNanos) {
        static Validity startingNow() {
            return new Validity(System.nanoTime(), System.currentTimeMillis(), 0);
        }

        Validity withTtl(long seconds) {
            return new Validity(nanos, millis, TimeUnit.SECONDS.toNanos(seconds) / 5 * 4);
        }

        Duration elapsed() {
            return Duration.ofNanos(durationNanos - remainingNanos());
        }

        /**
         * Uses the clock that has advanced more: nanoTime stops while the host is suspended, and the wall clock may be
         * set back.
         */
        long remainingNanos() {
            long elapsed = System.nanoTime() - nanos;
            long wallClockElapsed = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis() - millis);
            return durationNanos - Math.max(elapsed, wallClockElapsed);
        }
    }

    static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

    private final StoreCalls rpc;
    private final ScheduledExecutorService timer;
    private final SerialExecutor callbacks;
    private final long lease;
    private final Duration ttl;
    private final List<Consumer<State>> listeners = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private volatile Validity validity;
    private volatile State state = State.ACTIVE;

    private Session(StoreCalls rpc, ScheduledExecutorService timer, LeaseGrantResponse granted, Validity validity) {
        this.rpc = rpc;
        this.timer = timer;
        // The loss of a session must not wait behind other callbacks: its locks are about to get new holders.
        this.callbacks = new SerialExecutor(task -> Threads.start("actd-session", task), () -> {});
        this.lease = granted.getID();
        this.ttl = Duration.ofSeconds(granted.getTTL());
        this.validity = validity;
    }

    static CompletableFuture<Session> open(StoreCalls rpc, ScheduledExecutorService timer, Duration ttl) {
        var begin = Validity.startingNow();
        return rpc.grant(Math.max(1, ttl.toSeconds()))
                .thenCompose(granted -> renewIfDue(rpc, granted, begin.withTtl(granted.getTTL()))
                        .thenApply(validity -> {
                            var session = new Session(rpc, timer, granted, validity);
                            rpc.sessions.add(session);
                            session.scheduleRenewal();
                            session.checkValidity();
                            return session;
                        }));
    }

    /** The first call of a client also connects and logs in. That can take much of the TTL, or all of it. */
    private static CompletableFuture<Validity> renewIfDue(
            StoreCalls rpc, LeaseGrantResponse granted, Validity validity) {
        var interval = Duration.ofSeconds(granted.getTTL()).dividedBy(3);
        if (validity.elapsed().compareTo(interval) < 0) return CompletableFuture.completedFuture(validity);
        var sent = Validity.startingNow();
        return rpc.keepAlive(granted.getID(), interval)
                .handle((seconds, failure) -> failure == null ? sent.withTtl(seconds) : validity);
    }

    /** Counts from when the last renewal was sent, so that a slow response leaves no less time for the next one. */
    private void scheduleRenewal() {
        renewAfter(ttl.dividedBy(3).minus(validity.elapsed()));
    }

    private void renewAfter(Duration delay) {
        if (!timer.isShutdown()) timer.schedule(this::renew, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void renew() {
        if (state == State.LOST) return;
        var sent = Validity.startingNow();
        rpc.keepAlive(lease, ttl.dividedBy(3)).whenComplete((seconds, failure) -> {
            if (failure != null) {
                transitionTo(State.SUSPENDED);
                renewAfter(ttl.dividedBy(20));
            } else if (seconds <= 0) {
                transitionTo(State.LOST);
            } else if (isAlive()) {
                validity = sent.withTtl(seconds);
                transitionTo(State.ACTIVE);
                scheduleRenewal();
            }
        });
    }

    /** Marks the session as lost when its validity runs out, even if no response ever arrives. */
    private void checkValidity() {
        if (!isAlive() || timer.isShutdown()) return;
        long remainingMillis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(validity.remainingNanos()));
        timer.schedule(this::checkValidity, remainingMillis, TimeUnit.MILLISECONDS);
    }

    private void transitionTo(State next) {
        synchronized (this) {
            if (state == next || state == State.LOST) return;
            state = next;
            for (var listener : listeners) callbacks.add(0, () -> listener.accept(next));
            if (next == State.LOST) callbacks.add(0, () -> lost.complete(null));
        }
        if (next == State.LOST) rpc.sessions.remove(this);
    }

    /** Marks the session as lost, because the client is closed and no longer keeps the lease alive. */
    void abandon() {
        transitionTo(State.LOST);
    }

    /** The lease ID. */
    public long lease() {
        return lease;
    }

    /** Whether the lease is certainly still alive. Makes no remote call. */
    public boolean isAlive() {
        if (state == State.LOST) return false;
        if (validity.remainingNanos() > 0) return true;
        transitionTo(State.LOST);
        return false;
    }

    /** The current state. Makes no remote call. */
    public State state() {
        return isAlive() ? state : State.LOST;
    }

    /** How long the lease is certainly alive, even if no further keep-alive succeeds. */
    public Duration remainingTtl() {
        return isAlive() ? Duration.ofNanos(Math.max(0, validity.remainingNanos())) : Duration.ZERO;
    }

    /** Notifies {@code listener} of every later state change, in order, until the returned handle is closed. */
    public Watch onChange(Consumer<State> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** Returns a stage that completes when the session is lost or closed. */
    public CompletionStage<Void> lost() {
        return lost.minimalCompletionStage();
    }

    /**
     * Revokes the lease without blocking. The stage completes when the store has deleted its keys, or when the call has
     * failed; the lease then expires by itself.
     */
    public CompletionStage<Void> revoke() {
        transitionTo(State.LOST);
        return rpc.revoke(lease).handle((done, failure) -> null);
    }

    /** Revokes the lease, which deletes its keys. */
    @Override
    public void close() {
        revoke().toCompletableFuture().join();
    }
}
