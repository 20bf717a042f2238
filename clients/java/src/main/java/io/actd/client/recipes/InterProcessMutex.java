package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.Store;
import java.time.Duration;
import java.util.Optional;

/**
 * A lock with one holder at a time, among all programs and threads. It is not reentrant. {@code etcdctl lock PATH} and Go's
 * {@code concurrency.Mutex} take the same lock.
 */
public final class InterProcessMutex implements InterProcessLock {
    private final WaitQueue line;
    private final String prefix;

    /**
     * The lock named {@code path}. Every key below {@code path/} counts as a program that waits, so no other keys may be there.
     *
     * @param session if it ends, the lock is free
     */
    public InterProcessMutex(Store store, Session session, String path) {
        this.line = new WaitQueue(store, session);
        this.prefix = requireNonNull(path, "path") + "/";
    }

    @Override
    public Optional<LockHandle> acquire(Duration timeout) throws InterruptedException {
        return acquire("", timeout);
    }

    Optional<LockHandle> acquire(String value, Duration timeout) throws InterruptedException {
        long deadline = WaitQueue.deadline(timeout);
        var place = line.join(prefix, value);
        // Waits only for the place right before this one, so one release wakes one waiting program.
        var before = Op.get(Keys.prefix(prefix))
                .order(Op.Order.NEWEST_FIRST)
                .limit(1)
                .keysOnly();
        boolean held = line.await(
                place,
                before,
                ahead -> ahead.first().map(one -> Keys.key(one.key())).orElse(null),
                deadline);
        return held ? Optional.of(place) : Optional.empty();
    }
}
