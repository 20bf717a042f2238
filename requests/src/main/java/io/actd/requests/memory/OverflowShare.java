package io.actd.requests.memory;

import io.actd.persistence.environment.MemoryBudgets.Share;

/** Takes memory from one share, and from a second one while the first has no room. Thread-safe. */
final class OverflowShare implements Share {
    private final Share usual;
    private final Share overflow;

    // Guarded by this.
    private long usualBytes;
    private long overflowBytes;

    OverflowShare(Share usual, Share overflow) {
        this.usual = usual;
        this.overflow = overflow;
    }

    @Override
    public long limitBytes() {
        return usual.limitBytes();
    }

    @Override
    public synchronized long usedBytes() {
        return usualBytes + overflowBytes;
    }

    @Override
    public synchronized boolean tryAcquire(long bytes) {
        if (usual.tryAcquire(bytes)) usualBytes += bytes;
        else if (overflow.tryAcquire(bytes)) overflowBytes += bytes;
        else return false;
        return true;
    }

    @Override
    public synchronized void acquire(long bytes) {
        usual.acquire(bytes);
        usualBytes += bytes;
    }

    @Override
    public void release(long bytes) {
        long repaid;
        synchronized (this) {
            repaid = Math.min(bytes, overflowBytes);
            overflowBytes -= repaid;
            usualBytes -= bytes - repaid;
        }
        // Outside the lock, because a release runs the listeners of its pool.
        overflow.release(repaid);
        usual.release(bytes - repaid);
    }
}
