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
 * A lease that is kept alive. Its listeners hear at once when it may have ended. Keys put {@code during} the session are deleted
 * when the lease ends.
 *
 * <p>The session counts as lost a fifth of its life before the store can end the lease, by this machine's clock. So the program
 * learns of the loss before another program can take its locks. A program can still be paused after it has asked
 * {@link #isHeld}; to be safe from that, write with a lock's condition {@code stillHeld()}.
 */
public final class Session implements AutoCloseable {
    /** The state of the lease, as far as the client knows. */
    public enum State {
        /** The store has answered in time. */
        HELD,
        /** The last renewal got no answer, but the lease still lives. */
        IN_DOUBT,
        /** The lease has ended, or may have ended. This is final: open another session. */
        LOST
    }

    /** The time for which the lease certainly lives, counted from the moment at which its last answered renewal was sent. */
    private record Term(long nanos, long millis, long lifeNanos) {
        static Term begin() {
            return new Term(System.nanoTime(), System.currentTimeMillis(), 0);
        }

        Term of(long seconds) {
            return new Term(nanos, millis, TimeUnit.SECONDS.toNanos(seconds) / 5 * 4);
        }

        /** Uses the clock that has advanced more: nanoTime stops while a machine sleeps, and wall time may be set back. */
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

    /** Marks the session as lost when its time is over, also if no answer ever comes. */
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

    /** The client is closed and no longer keeps the lease alive: marks the session as lost. */
    void abandon() {
        become(State.LOST);
    }

    /** The lease's id. */
    public long lease() {
        return lease;
    }

    /** Whether the lease certainly lives. Asks no server. */
    public boolean isHeld() {
        if (state == State.LOST) return false;
        if (term.leftNanos() > 0) return true;
        become(State.LOST);
        return false;
    }

    /** The present state. Asks no server. */
    public State state() {
        return isHeld() ? state : State.LOST;
    }

    /** How long the lease certainly lives if the store never answers again. */
    public Duration left() {
        return isHeld() ? Duration.ofNanos(Math.max(0, term.leftNanos())) : Duration.ZERO;
    }

    /** Tells {@code listener} each change of state from now on, in order, until the result is closed. */
    public Watch onChange(Consumer<State> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** Completed when the session is lost or closed. */
    public CompletionStage<Void> lost() {
        return lost.minimalCompletionStage();
    }

    /** Ends the lease. Completed when the store has deleted its keys, or did not answer: then the lease expires by itself. */
    public CompletionStage<Void> end() {
        become(State.LOST);
        return requests.revoke(lease).handle((done, failure) -> null);
    }

    /** Ends the lease, which deletes its keys. */
    @Override
    public void close() {
        end().toCompletableFuture().join();
    }
}
