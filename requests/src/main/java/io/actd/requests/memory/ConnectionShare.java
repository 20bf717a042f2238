package io.actd.requests.memory;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What one client may use of a budget on one connection. The limits are dynamic thresholds (Choudhury and Hahne, 1998):
 * they are fractions of what the others leave, so something always stays free.
 *
 * <ul>
 *   <li>A client may use 7/8 of what the other clients leave, however many connections it has.
 *   <li>A connection may use 6/7 of what the client's other connections leave of that: alone, 3/4 of the budget.
 *   <li>If those are used up, a connection that holds little borrows from a reserve beyond the limit, of which a client
 *       again gets 7/8. Privileged requests have a reserve of their own.
 * </ul>
 *
 * <p>Thread-safe. Concurrent small requests may exceed a threshold by their size.
 */
public final class ConnectionShare implements MemoryBudgets.Share {
    /** A few small requests. */
    private static final long SMALL_BYTES = 32 << 10;

    /** A connection may borrow while it holds less than its client's free reserve divided by this. */
    private static final int BORROWERS = 16;

    /** The bytes that one client, or all clients, have taken from a budget and from its two reserves. */
    static final class Usage {
        /** Only for one client. The pool has the total of all clients. */
        private final AtomicLong main = new AtomicLong();

        private final AtomicLong reserve = new AtomicLong();
        private final AtomicLong privilegedReserve = new AtomicLong();

        private AtomicLong borrowed(boolean privileged) {
            return privileged ? privilegedReserve : reserve;
        }
    }

    @SuppressWarnings("unused") // keeps the view in its weak map
    private final ClientMemory view;

    private final MemoryBudgets.Pool pool;
    private final Usage all;
    private final Usage client;
    private final boolean privileged;
    private final int limitPerReserve;

    // Guarded by this.
    private long mainBytes;
    private long borrowedBytes;

    ConnectionShare(ClientMemory view, Budget budget, Usage all, Usage client, boolean privileged) {
        this.view = view;
        this.pool = view.total(budget);
        this.all = all;
        this.client = client;
        this.privileged = privileged;
        // Every open stream needs memory of its connection, and cannot wait for it.
        if (budget == Budget.CONNECTIONS) this.limitPerReserve = privileged ? 8 : 1;
        else this.limitPerReserve = privileged ? 16 : 8;
    }

    @Override
    public long limitBytes() {
        return pool.limitBytes();
    }

    @Override
    public synchronized long usedBytes() {
        return mainBytes + borrowedBytes;
    }

    /** Returns whether the usage is no more than that of a few small requests. */
    public boolean isNearlyUnused() {
        return usedBytes() <= SMALL_BYTES;
    }

    /** Returns whether {@link #tryAcquire} would succeed now. */
    public synchronized boolean hasRoom(long bytes) {
        return fitsBudget(bytes) || fitsReserve(bytes);
    }

    @Override
    public synchronized boolean tryAcquire(long bytes) {
        if (bytes <= SMALL_BYTES) return tryTake(bytes);
        synchronized (pool) {
            return tryTake(bytes);
        }
    }

    private boolean tryTake(long bytes) {
        if (fitsBudget(bytes)) addMain(bytes);
        else if (fitsReserve(bytes)) addBorrowed(bytes);
        else return false;
        pool.acquire(bytes);
        return true;
    }

    private boolean fitsBudget(long bytes) {
        long limit = pool.limitBytes();
        long allMain = allMainBytes();
        long clientMain = client.main.get();
        // The first large request of a client may be larger than what another client has left, or than the limit.
        if (clientMain <= Math.min(SMALL_BYTES, limit / 16) && allMain <= limit - limit / 16) return true;
        long free = freeForClient(limit, allMain, clientMain) - bytes;
        return free >= (mainBytes <= SMALL_BYTES ? 0 : (mainBytes + bytes) / 6);
    }

    private boolean fitsReserve(long bytes) {
        long limit = pool.limitBytes();
        long free = freeForClient(
                limit / limitPerReserve,
                all.borrowed(privileged).get(),
                client.borrowed(privileged).get());
        return bytes <= free
                && mainBytes + borrowedBytes + bytes <= Math.max(SMALL_BYTES, free / BORROWERS)
                && allMainBytes() / 2 < limit;
    }

    private long allMainBytes() {
        return pool.usedBytes() - all.reserve.get() - all.privilegedReserve.get();
    }

    private static long freeForClient(long limit, long allBytes, long clientBytes) {
        return (limit - allBytes + clientBytes) / 8 * 7 - clientBytes;
    }

    @Override
    public synchronized void acquire(long bytes) {
        addMain(bytes);
        pool.acquire(bytes);
    }

    @Override
    public void release(long bytes) {
        if (bytes == 0) return;
        synchronized (this) {
            long repaid = Math.min(bytes, borrowedBytes);
            if (repaid > 0) addBorrowed(-repaid);
            addMain(repaid - bytes);
        }
        pool.release(bytes);
    }

    private void addMain(long bytes) {
        mainBytes += bytes;
        client.main.addAndGet(bytes);
    }

    private void addBorrowed(long bytes) {
        borrowedBytes += bytes;
        client.borrowed(privileged).addAndGet(bytes);
        all.borrowed(privileged).addAndGet(bytes);
    }
}
