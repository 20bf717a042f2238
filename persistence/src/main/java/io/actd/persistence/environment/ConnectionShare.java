package io.actd.persistence.environment;

import java.util.concurrent.atomic.AtomicLong;

/**
 * What one client may use of a budget on one connection. The limits are dynamic thresholds (Choudhury and Hahne, 1998): they are
 * fractions of what the others leave, so something always stays free.
 *
 * <ul>
 *   <li>A client may use 7/8 of what the other clients leave, however many connections it has.
 *   <li>A connection may use 6/7 of what the client's other connections leave of that: alone, 3/4 of the budget.
 *   <li>If those are used up, a connection that holds little borrows from a reserve beyond the limit, of which a client again gets
 *       7/8. Privileged requests have a reserve of their own.
 * </ul>
 *
 * <p>Thread-safe. Concurrent small requests may exceed a threshold by their size.
 */
final class ConnectionShare extends MemoryBudgets.Share {
    /** A few small requests. */
    static final long SMALL_BYTES = 32 << 10;

    /** A connection may borrow while it holds less than its client's free reserve divided by this. */
    private static final int BORROWERS = 16;

    /** The bytes that a member or a client has taken from the budget itself, and from its two reserves. */
    record Usage(AtomicLong main, AtomicLong reserve, AtomicLong privilegedReserve) {
        Usage() {
            this(new AtomicLong(), new AtomicLong(), new AtomicLong());
        }

        AtomicLong borrowed(boolean privileged) {
            return privileged ? privilegedReserve : reserve;
        }

        long totalBytes() {
            return main.get() + reserve.get() + privilegedReserve.get();
        }
    }

    @SuppressWarnings("unused") // keeps the view in its weak map
    private final MemoryBudgets view;

    private final MemoryBudgets.Share member;
    private final boolean privileged;
    private final int limitPerReserve;

    // Guarded by this.
    private long mainBytes;
    private long borrowedBytes;

    ConnectionShare(
            MemoryBudgets view,
            MemoryBudgets.Budget budget,
            MemoryBudgets.Share member,
            Usage client,
            boolean privileged) {
        super(member, client);
        this.view = view;
        this.member = member;
        this.privileged = privileged;
        // Every open stream needs memory of its connection, and cannot wait for it.
        if (budget == MemoryBudgets.Budget.CONNECTIONS) this.limitPerReserve = privileged ? 8 : 1;
        else this.limitPerReserve = privileged ? 16 : 8;
    }

    @Override
    public synchronized long usedBytes() {
        return mainBytes + borrowedBytes;
    }

    @Override
    public synchronized boolean hasRoom(long bytes) {
        return fitsBudget(bytes) || fitsReserve(bytes);
    }

    @Override
    public synchronized boolean tryAcquire(long bytes) {
        if (bytes <= SMALL_BYTES) return tryTake(bytes);
        synchronized (member) {
            return tryTake(bytes);
        }
    }

    private boolean tryTake(long bytes) {
        if (fitsBudget(bytes)) addMain(bytes);
        else if (fitsReserve(bytes)) addBorrowed(bytes);
        else return false;
        return true;
    }

    private boolean fitsBudget(long bytes) {
        long limit = limitBytes();
        long all = member.used.main().get();
        long client = used.main().get();
        // The first large request of a client may be larger than what another client has left, or than the limit.
        if (client <= Math.min(SMALL_BYTES, limit / 16) && all <= limit - limit / 16) return true;
        long free = freeForClient(limit, all, client) - bytes;
        return free >= (mainBytes <= SMALL_BYTES ? 0 : (mainBytes + bytes) / 6);
    }

    private boolean fitsReserve(long bytes) {
        long limit = limitBytes();
        long free = freeForClient(
                limit / limitPerReserve,
                member.used.borrowed(privileged).get(),
                used.borrowed(privileged).get());
        return bytes <= free
                && mainBytes + borrowedBytes + bytes <= Math.max(SMALL_BYTES, free / BORROWERS)
                && member.used.main().get() / 2 < limit;
    }

    private static long freeForClient(long limit, long all, long client) {
        return (limit - all + client) / 8 * 7 - client;
    }

    @Override
    public synchronized void acquire(long bytes) {
        addMain(bytes);
    }

    @Override
    public void release(long bytes) {
        if (bytes == 0) return;
        synchronized (this) {
            long repaid = Math.min(bytes, borrowedBytes);
            if (repaid > 0) addBorrowed(-repaid);
            addMain(repaid - bytes);
        }
        notifyReleased();
    }

    private void addMain(long bytes) {
        mainBytes += bytes;
        used.main().addAndGet(bytes);
        member.used.main().addAndGet(bytes);
    }

    private void addBorrowed(long bytes) {
        borrowedBytes += bytes;
        used.borrowed(privileged).addAndGet(bytes);
        member.used.borrowed(privileged).addAndGet(bytes);
    }
}
