package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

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
     * Refers to the lock at {@code path}. Every key under {@code path/} that has a lease counts as a waiter, except the
     * addresses of a {@link ServiceRegistry}.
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
        return waitQueue.acquire(prefix, value, prefix, timeout);
    }
}
