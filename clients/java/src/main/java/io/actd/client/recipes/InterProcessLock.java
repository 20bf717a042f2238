package io.actd.client.recipes;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A fair distributed lock or permit: waiters acquire it in arrival order. */
public interface InterProcessLock {
    /**
     * Acquires it, waiting without a time limit.
     *
     * @throws SessionLostException if the session is lost while waiting
     */
    default LockHandle acquire() throws InterruptedException {
        return acquire(WaitQueue.FOREVER).orElseThrow(SessionLostException::new);
    }

    /**
     * Acquires it, waiting for at most {@code timeout}; empty on a timeout. With zero, acquires it only if it is free
     * now.
     *
     * @throws SessionLostException if the session is lost while waiting
     */
    Optional<LockHandle> acquire(Duration timeout) throws InterruptedException;

    /**
     * Acquires it without blocking the caller. Cancelling the future, or a timeout set with {@code orTimeout}, leaves
     * the queue, and releases the lock if it was acquired at that moment. Cancelling a dependent stage does not.
     *
     * <p>The future fails with {@link SessionLostException} if the session is lost while waiting. Dependent stages may
     * block. Calls that overlap may join the queue in any order. Before Java 21, each wait occupies a platform thread.
     */
    default CompletableFuture<LockHandle> acquireAsync() {
        return Background.start(this::acquire, LockHandle::close);
    }
}
