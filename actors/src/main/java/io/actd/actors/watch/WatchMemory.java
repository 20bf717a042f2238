package io.actd.actors.watch;

import io.actd.persistence.environment.MemoryBudgets;
import java.util.concurrent.atomic.AtomicLong;

/** One client's view of the budget for the events that streams hold. Thread-safe. */
public final class WatchMemory {
    private final MemoryBudgets.Share budget;
    private final AtomicLong clientBytes = new AtomicLong();

    WatchMemory(MemoryBudgets.Share budget) {
        this.budget = budget;
    }

    WatchMemory forNewClient() {
        return new WatchMemory(budget);
    }

    void acquire(long bytes) {
        clientBytes.addAndGet(bytes);
        budget.acquire(bytes);
    }

    void release(long bytes) {
        clientBytes.addAndGet(-bytes);
        budget.release(bytes);
    }

    /** Returns the usage of all clients. */
    long usedBytes() {
        return budget.usedBytes();
    }

    long limitBytes() {
        return budget.limitBytes();
    }

    /**
     * Returns how much a stream may hold in one place now. It shrinks as the budget fills up, but last for a client
     * that holds little. The minimum of each stream lets another client exceed the budget.
     */
    long streamLimitBytes() {
        long used = usedBytes();
        long limit = limitBytes();
        if (used < limit / 2) return limit / 4;
        if (clientBytes.get() < limit / 64 && used < limit + limit / 2) return limit / 64;
        return used < limit ? limit / 256 : 0;
    }
}
