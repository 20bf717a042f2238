package io.actd.client.recipes;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Acquires several locks, all or none. All processes must list them in the same order, or they can deadlock. */
public final class InterProcessMultiLock {
    private final List<InterProcessLock> locks;

    /** Combines {@code locks}; they are taken in this order. */
    public InterProcessMultiLock(List<? extends InterProcessLock> locks) {
        this.locks = List.copyOf(locks);
    }

    /**
     * Acquires all locks, waiting for at most {@code timeout}; empty on a timeout. The caller closes the handles, one
     * for each lock.
     */
    public Optional<List<LockHandle>> acquire(Duration timeout) throws InterruptedException {
        long deadline = WaitQueue.deadline(timeout);
        var held = new ArrayList<LockHandle>();
        boolean all = false;
        try {
            for (var lock : locks) {
                var handle = lock.acquire(Duration.ofNanos(Math.max(0, deadline - System.nanoTime())));
                if (handle.isEmpty()) return Optional.empty();
                held.add(handle.get());
            }
            all = true;
            return Optional.of(List.copyOf(held));
        } finally {
            if (!all) Lists.reverse(held).forEach(LockHandle::close);
        }
    }

    /**
     * Acquires all locks without blocking the caller. The future is like that of {@link InterProcessLock#acquireAsync}.
     */
    public CompletableFuture<List<LockHandle>> acquireAsync() {
        return Background.start(
                () -> acquire(WaitQueue.FOREVER).orElseThrow(SessionLostException::new),
                held -> Lists.reverse(held).forEach(LockHandle::close));
    }
}
