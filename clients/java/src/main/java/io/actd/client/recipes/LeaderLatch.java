package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Condition;
import io.actd.client.Store;
import io.actd.client.internal.Threads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Takes part in a leader election and reports whether this process is the leader. Once elected, it stays leader until
 * it is closed or its session is lost.
 */
public final class LeaderLatch implements AutoCloseable {
    /** Follows the leadership of this process. Calls alternate, run one at a time, and may block. */
    public interface Listener {
        /** Called when this process has become the leader. To resign, close the latch, not {@code leadership}. */
        void onElected(LockHandle leadership);

        /**
         * Called when the leadership may be lost or the latch was closed. Another process may already be the leader.
         */
        void onRevoked();
    }

    private final ReentrantLock lock = new ReentrantLock();
    private final java.util.concurrent.locks.Condition elected = lock.newCondition();
    private volatile @Nullable LockHandle leadership;
    private volatile boolean closed;
    private final LeaderSelector selector;

    // Guarded by lock.
    private final List<Listener> listeners = new ArrayList<>();
    private CompletableFuture<Void> lastCallback = CompletableFuture.completedFuture(null);

    /** Joins the election at {@code path}; the parameters are those of {@link LeaderSelector}. */
    public LeaderLatch(Store store, String path, String id, Duration ttl) {
        this.selector = new LeaderSelector(store, path, id, ttl, this::lead);
        selector.stopped.thenRun(this::wake);
    }

    private void wake() {
        lock.lock();
        try {
            elected.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void lead(LockHandle handle) throws InterruptedException {
        setLeadership(handle);
        try {
            new CountDownLatch(1).await(); // until interrupted
        } finally {
            setLeadership(null);
        }
    }

    private void setLeadership(@Nullable LockHandle handle) {
        lock.lock();
        try {
            leadership = handle;
            elected.signalAll();
            for (var listener : listeners) notifyListener(listener, handle);
        } finally {
            lock.unlock();
        }
    }

    private void notifyListener(Listener listener, @Nullable LockHandle handle) {
        Runnable callback = handle == null ? listener::onRevoked : () -> listener.onElected(handle);
        lastCallback = lastCallback
                .thenRunAsync(callback, task -> Threads.start("actd-latch", task))
                .exceptionally(failure -> {
                    System.getLogger("io.actd.client").log(Level.WARNING, "a listener failed", failure);
                    return null;
                });
    }

    /** Adds a listener. If this process is the leader already, the listener is told so. */
    public void addListener(Listener listener) {
        requireNonNull(listener, "listener");
        lock.lock();
        try {
            listeners.add(listener);
            if (leadership != null) notifyListener(listener, leadership);
        } finally {
            lock.unlock();
        }
    }

    /** Whether this process is certainly still the leader, by the local clock. */
    public boolean hasLeadership() {
        var handle = leadership;
        return handle != null && handle.isHeld();
    }

    /** The condition that guards the leader's writes; empty if this process is not the leader. */
    public Optional<Condition> stillLeader() {
        return Optional.ofNullable(leadership).map(LockHandle::stillHeld);
    }

    /** The fencing token of this leadership ({@link LockHandle#token}); empty if this process is not the leader. */
    public Optional<Long> token() {
        return Optional.ofNullable(leadership).map(LockHandle::token);
    }

    /**
     * Blocks until this process is the leader.
     *
     * @throws IllegalStateException if the latch is closed while waiting
     * @throws SessionLostException if the client is closed while waiting
     */
    public void await() throws InterruptedException {
        await(WaitQueue.FOREVER);
    }

    /** Like {@link #await()}, but returns false if this process is not the leader after {@code timeout}. */
    public boolean await(Duration timeout) throws InterruptedException {
        long leftNanos = TimeUnit.NANOSECONDS.convert(timeout);
        lock.lock();
        try {
            while (!hasLeadership()) {
                if (closed) throw new IllegalStateException("the latch is closed");
                if (selector.stopped.isDone()) throw new SessionLostException();
                if (leftNanos <= 0) return false;
                leftNanos = elected.awaitNanos(leftNanos);
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Like {@link #await()}, without blocking the caller. Cancelling the future ends only the wait: the process remains
     * a candidate until the latch is closed.
     */
    @SuppressWarnings("NullAway") // null is the only value of Void
    public CompletableFuture<Void> awaitAsync() {
        return Background.<Void>start(
                () -> {
                    await();
                    return null;
                },
                nothing -> {});
    }

    /** The ID of the current leader. */
    public Optional<String> leader() {
        return selector.leader();
    }

    /** Leaves the election; another process may be the leader when this returns. */
    @Override
    public void close() {
        closed = true;
        wake();
        selector.close();
    }

    /** Like {@link #close}, without blocking the caller. */
    public CompletionStage<Void> closeAsync() {
        return Background.run(this::close);
    }
}
