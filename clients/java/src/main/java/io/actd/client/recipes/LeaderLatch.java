package io.actd.client.recipes;

import io.actd.client.Condition;
import io.actd.client.Store;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Takes part in a leader election and reports whether this process is the leader. Once elected, it stays leader until
 * it is closed or its session is lost.
 */
public final class LeaderLatch implements AutoCloseable {
    private final ReentrantLock lock = new ReentrantLock();
    private final java.util.concurrent.locks.Condition elected = lock.newCondition();
    private volatile @Nullable LockHandle leadership;
    private volatile boolean closed;
    private final LeaderSelector selector;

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
        leadership = handle;
        wake();
        try {
            new CountDownLatch(1).await(); // until interrupted
        } finally {
            leadership = null;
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
        lock.lock();
        try {
            while (!hasLeadership()) {
                if (closed) throw new IllegalStateException("the latch is closed");
                if (selector.stopped.isDone()) throw new SessionLostException();
                elected.await();
            }
        } finally {
            lock.unlock();
        }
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
}
