package io.actd.client.recipes;

import io.actd.client.Condition;
import io.actd.client.Store;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** Says whether this program leads. It leads from the moment it is elected until it is closed or its session is lost. */
public final class LeaderLatch implements AutoCloseable {
    private final ReentrantLock lock = new ReentrantLock();
    private final java.util.concurrent.locks.Condition elected = lock.newCondition();
    private volatile @Nullable LockHandle leadership;
    private volatile boolean closed;
    private final LeaderSelector selector;

    /** Takes part in the election of that name from now on, as {@link LeaderSelector} does. */
    public LeaderLatch(Store store, String path, String id, Duration life) {
        this.selector = new LeaderSelector(store, path, id, life, this::lead);
        selector.ended.thenRun(this::wake);
    }

    private void wake() {
        lock.lock();
        try {
            elected.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void lead(LockHandle hold) throws InterruptedException {
        leadership = hold;
        wake();
        try {
            new CountDownLatch(1).await(); // until interrupted
        } finally {
            leadership = null;
        }
    }

    /** Whether this program certainly still leads, by this machine's clock. */
    public boolean hasLeadership() {
        var hold = leadership;
        return hold != null && hold.isHeld();
    }

    /** The condition for writes that only the leader may do; empty if this program does not lead. */
    public Optional<Condition> stillLeader() {
        return Optional.ofNullable(leadership).map(LockHandle::stillHeld);
    }

    /** The fencing token of this leadership ({@link LockHandle#token}); empty if this program does not lead. */
    public Optional<Long> token() {
        return Optional.ofNullable(leadership).map(LockHandle::token);
    }

    /**
     * Returns when this program leads.
     *
     * @throws IllegalStateException if the latch is closed meanwhile
     * @throws SessionLostException if the store is closed meanwhile
     */
    public void await() throws InterruptedException {
        lock.lock();
        try {
            while (!hasLeadership()) {
                if (closed) throw new IllegalStateException("the latch is closed");
                if (selector.ended.isDone()) throw new SessionLostException();
                elected.await();
            }
        } finally {
            lock.unlock();
        }
    }

    /** The id of the program that leads. */
    public Optional<String> leader() {
        return selector.leader();
    }

    /** Leaves the election; another program may lead when this returns. */
    @Override
    public void close() {
        closed = true;
        wake();
        selector.close();
    }
}
