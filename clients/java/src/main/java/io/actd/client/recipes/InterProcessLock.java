package io.actd.client.recipes;

import java.time.Duration;
import java.util.Optional;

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
}
