package io.actd.client;

import io.actd.client.RpcClient.LeaseLife;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A lease that the client keeps alive. Listeners are notified as soon as it may have expired. Keys written with
 * {@link Op.Put#during} are deleted when the lease expires or is revoked.
 *
 * <p>The session counts as lost a fifth of its TTL before the store can expire the lease, by the local clock. The
 * application therefore learns of the loss before another process can acquire its locks. A process can still be paused
 * right after it has checked {@link #isHeld}; to be safe from that, guard writes with a lock's {@code stillHeld()}
 * condition.
 */
public final class Session implements AutoCloseable {
    /** The state of the lease, as far as the client knows. */
    public enum State {
        /** The last keep-alive succeeded. */
        HELD,
        /** The last keep-alive failed, but the lease has not expired yet. */
        IN_DOUBT,
        /** The lease has expired or was revoked, or may have been. This state is final: open a new session. */
        LOST
    }

    /** The period in which the lease cannot expire, counted from when its last successful keep-alive was sent. */
    private record Term(long nanos, long millis, long lifeNanos) {
        static Term begin() {
            return new Term(System.nanoTime(), System.currentTimeMillis(), 0);
        }

        Term of(long seconds) {
            return new Term(nanos, millis, TimeUnit.SECONDS.toNanos(seconds) / 5 * 4);
        }

        /**
         * Uses the clock that has advanced more: nanoTime stops while the host is suspended, and the wall clock may be
         * set back.
         */
        long leftNanos() {
            long passed = System.nanoTime() - nanos;
            long onTheWall = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis() - millis);
            return lifeNanos - Math.max(passed, onTheWall);
        }
    }

    static final Duration DEFAULT_LIFE = Duration.ofSeconds(10);

    private final RpcClient requests;
    private final ScheduledExecutorService timer;
    private final SerialExecutor callbacks;
    private final long lease;
    private final Duration life;
    private final List<Consumer<State>> listeners = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private volatile Term term;
    private volatile State state = State.HELD;

    private Session(
            RpcClient requests, ScheduledExecutorService timer, Executor executor, LeaseLife granted, Term term) {
        this.requests = requests;
        this.timer = timer;
        this.callbacks = new SerialExecutor(executor, () -> {});
        this.lease = granted.id();
        this.life = Duration.ofSeconds(granted.seconds());
        this.term = term;
    }

    static CompletableFuture<Session> open(
            RpcClient requests, ScheduledExecutorService timer, Executor executor, Duration life) {
        var begin = Term.begin();
        return requests.grant(Math.max(1, life.toSeconds())).thenApply(granted -> {
            var session = new Session(requests, timer, executor, granted, begin.of(granted.seconds()));
            requests.sessions.add(session);
            session.renewAfter(session.life.dividedBy(3));
            session.watchTerm();
            return session;
        });
    }

    private void renewAfter(Duration pause) {
        if (!timer.isShutdown()) timer.schedule(this::renew, pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void renew() {
        if (state == State.LOST) return;
        var asked = Term.begin();
        requests.keepAlive(lease, life.dividedBy(3)).whenComplete((seconds, failure) -> {
            if (failure != null) {
                become(State.IN_DOUBT);
                renewAfter(life.dividedBy(20));
            } else if (seconds <= 0) {
                become(State.LOST);
            } else if (isHeld()) {
                term = asked.of(seconds);
                become(State.HELD);
                renewAfter(life.dividedBy(3));
            }
        });
    }

    /** Marks the session as lost when its validity runs out, even if no response ever arrives. */
    private void watchTerm() {
        if (!isHeld() || timer.isShutdown()) return;
        long left = Math.max(1, TimeUnit.NANOSECONDS.toMillis(term.leftNanos()));
        timer.schedule(this::watchTerm, left, TimeUnit.MILLISECONDS);
    }

    private void become(State next) {
        synchronized (this) {
            if (state == next || state == State.LOST) return;
            state = next;
            for (var listener : listeners) callbacks.add(0, () -> listener.accept(next));
            if (next == State.LOST) callbacks.add(0, () -> lost.complete(null));
        }
        if (next == State.LOST) requests.sessions.remove(this);
    }

    /** Marks the session as lost, because the client is closed and no longer keeps the lease alive. */
    void abandon() {
        become(State.LOST);
    }

    /** The lease ID. */
    public long lease() {
        return lease;
    }

    /** Whether the lease is certainly still alive. Makes no remote call. */
    public boolean isHeld() {
        if (state == State.LOST) return false;
        if (term.leftNanos() > 0) return true;
        become(State.LOST);
        return false;
    }

    /** The current state. Makes no remote call. */
    public State state() {
        return isHeld() ? state : State.LOST;
    }

    /** How long the lease is certainly alive, even if no further keep-alive succeeds. */
    public Duration left() {
        return isHeld() ? Duration.ofNanos(Math.max(0, term.leftNanos())) : Duration.ZERO;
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
    public CompletionStage<Void> end() {
        become(State.LOST);
        return requests.revoke(lease).handle((done, failure) -> null);
    }

    /** Revokes the lease, which deletes its keys. */
    @Override
    public void close() {
        end().toCompletableFuture().join();
    }
}
