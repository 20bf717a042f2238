package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.Store;
import java.time.Duration;
import java.util.Optional;

/** A fair counting semaphore. All processes must use the same number of permits. */
public final class InterProcessSemaphore implements InterProcessLock {
    private final WaitQueue waitQueue;
    private final String prefix;
    private final int permits;

    /** The semaphore named {@code path} with that many permits. */
    public InterProcessSemaphore(Store store, Session session, String path, int permits) {
        if (permits < 1) throw new IllegalArgumentException("a semaphore needs a permit");
        this.waitQueue = new WaitQueue(store, session);
        this.prefix = requireNonNull(path, "path") + "/";
        this.permits = permits;
    }

    @Override
    public Optional<LockHandle> acquire(Duration timeout) throws InterruptedException {
        long deadline = WaitQueue.deadline(timeout);
        var waiter = waitQueue.join(prefix, "");
        var all = Keys.prefix(prefix);
        boolean held = waitQueue.await(waiter, Op.get(all), ahead -> ahead.size() < permits ? null : all, deadline);
        return held ? Optional.of(waiter) : Optional.empty();
    }
}
