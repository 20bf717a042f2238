package io.actd.persistence.backend.engine;

import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.persistence.backend.BackendClosedException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Counts the active uses of a native resource, so that it is freed only when none is left. A native call after that
 * would crash the process.
 */
final class NativeResourceGuard {
    // Each use holds one permit. {@link #close} acquires all of them and never releases them.
    private static final int ALL = Integer.MAX_VALUE;

    private final Semaphore permits = new Semaphore(ALL);
    private final AtomicBoolean closing = new AtomicBoolean();

    /** Starts a use, or throws {@link BackendClosedException} if closing has begun. */
    void enter() {
        // The permit is what makes this safe; the flag only keeps new uses from delaying the close.
        if (closing.get() || !permits.tryAcquire()) throw new BackendClosedException();
    }

    void exit() {
        permits.release();
    }

    /**
     * Rejects new uses and waits for the active ones.
     *
     * @return true if the resource may be freed now, false if this method was called before
     * @throws IllegalStateException if uses remain after {@code timeout}; nothing may be freed then
     */
    boolean close(Duration timeout) {
        if (closing.getAndSet(true)) return false;
        if (Uninterruptibles.tryAcquireUninterruptibly(permits, ALL, timeout)) return true;
        throw new IllegalStateException((ALL - permits.availablePermits()) + " cursors or views are still open");
    }
}
