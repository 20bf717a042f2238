package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Change;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.StoreException;
import java.time.Duration;

/** A barrier that blocks processes until another process removes it. */
public final class DistributedBarrier {
    private final Store store;
    private final WaitQueue waitQueue;
    private final String path;

    /**
     * Refers to the barrier at {@code path}; {@link #setBarrier} creates it.
     *
     * @param session bounds the waiting; a barrier that this process has set outlives the session
     */
    public DistributedBarrier(Store store, Session session, String path) {
        this.store = store;
        this.waitQueue = new WaitQueue(store, session);
        this.path = requireNonNull(path, "path");
    }

    /** Sets the barrier: from now on, {@link #waitOnBarrier} waits. */
    public void setBarrier() {
        store.when(Keys.key(path).isAbsent())
                .then(Op.put(path, ""))
                .idempotent()
                .commit();
    }

    /** Removes the barrier, which releases all waiters. */
    public void removeBarrier() {
        store.delete(path);
    }

    /**
     * Waits until the barrier is removed, even if it is set again at once; false if it was still there after
     * {@code timeout}.
     */
    public boolean waitOnBarrier(Duration timeout) throws InterruptedException {
        long deadline = WaitQueue.deadline(timeout);
        long firstSeen = Long.MAX_VALUE;
        try {
            while (true) {
                var barrier = store.get(Op.get(path));
                firstSeen = Math.min(firstSeen, barrier.revision());
                if (barrier.keyValues().isEmpty() || barrier.keyValues().get(0).createRevision() > firstSeen) {
                    return true;
                }
                if (!waitQueue.awaitChange(Keys.key(path), barrier.revision() + 1, Change::deleted, deadline)) {
                    return false;
                }
            }
        } catch (StoreException e) {
            throw waitQueue.translate(e);
        }
    }
}
