package io.actd.client.recipes;

import java.time.Duration;
import java.util.Optional;

/** A lock or a permit. Programs that wait for it get it in the order in which they came. */
public interface InterProcessLock {
    /**
     * Waits without a time limit.
     *
     * @throws SessionLostException if the session ends meanwhile
     */
    default LockHandle acquire() throws InterruptedException {
        return acquire(WaitQueue.FOR_EVER).orElseThrow(SessionLostException::new);
    }

    /**
     * Waits for at most {@code timeout}; empty if it was not free in time. With zero, takes it only if it is free now.
     *
     * @throws SessionLostException if the session ends meanwhile
     */
    Optional<LockHandle> acquire(Duration timeout) throws InterruptedException;
}
