package io.actd.persistence.backend;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Counts the calls inside a native resource, so that it is freed only when none is left: a native call after that would crash the
 * process.
 */
final class NativeResourceGuard {
    // Each use holds one permit; the end takes them all and never gives them back.
    private static final int ALL = Integer.MAX_VALUE;

    private final Semaphore permits = new Semaphore(ALL);
    private volatile boolean closing;

    /** Begins a use, or throws if the end has begun. */
    void enter() {
        // The second test is the one that counts; the first keeps new uses from delaying the end.
        if (closing || !permits.tryAcquire()) throw new BackendClosedException();
    }

    void exit() {
        permits.release();
    }

    /**
     * Refuses new uses and waits for the present ones. True if none is left; false if it had been called before.
     *
     * @throws IllegalStateException if some still are after {@code timeout}: then nothing may be freed
     */
    boolean close(Duration timeout) {
        synchronized (this) {
            if (closing) return false;
            closing = true;
        }
        try {
            if (permits.tryAcquire(ALL, timeout.toNanos(), TimeUnit.NANOSECONDS)) return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new IllegalStateException((ALL - permits.availablePermits()) + " cursors or views are still open");
    }
}
