package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.Store;
import java.time.Duration;
import java.util.Optional;

/**
 * A non-reentrant mutex across processes and threads. It is compatible with {@code etcdctl lock PATH} and Go's
 * {@code concurrency.Mutex}.
 */
public final class InterProcessMutex implements InterProcessLock {
    private final WaitQueue waitQueue;
    private final String prefix;

    /**
     * Refers to the lock at {@code path}. Every key under {@code path/} counts as a waiter, so no other keys may be
     * stored there.
     *
     * @param session the lock is released when its lease expires or is revoked
     */
    public InterProcessMutex(Store store, Session session, String path) {
        this.waitQueue = new WaitQueue(store, session);
        this.prefix = requireNonNull(path, "path") + "/";
    }

    @Override
    public Optional<LockHandle> acquire(Duration timeout) throws InterruptedException {
        return acquire("", timeout);
    }

    Optional<LockHandle> acquire(String value, Duration timeout) throws InterruptedException {
        long deadline = WaitQueue.deadline(timeout);
        var waiter = waitQueue.join(prefix, value);
        // Watches only the direct predecessor, so a release wakes a single waiter.
        var before = Op.get(Keys.prefix(prefix))
                .order(Op.Order.NEWEST_FIRST)
                .limit(1)
                .keysOnly();
        boolean held = waitQueue.await(
                waiter,
                before,
                ahead -> ahead.first().map(one -> Keys.key(one.key())).orElse(null),
                deadline);
        return held ? Optional.of(waiter) : Optional.empty();
    }
}
