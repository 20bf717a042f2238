package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Change;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.StoreException;
import java.time.Duration;

/** A barrier that makes programs wait until another program removes it. */
public final class DistributedBarrier {
    private final Store store;
    private final WaitQueue line;
    private final String path;

    /**
     * Names a barrier; {@link #setBarrier} creates it.
     *
     * @param session of this program; when it ends, a barrier that the program has set stays
     */
    public DistributedBarrier(Store store, Session session, String path) {
        this.store = store;
        this.line = new WaitQueue(store, session);
        this.path = requireNonNull(path, "path");
    }

    /** Sets the barrier: from now on, {@link #waitOnBarrier} waits. */
    public void setBarrier() {
        store.when(Keys.key(path).isAbsent())
                .then(Op.put(path, ""))
                .repeatable()
                .commit();
    }

    /** Removes the barrier: all waiting programs continue. */
    public void removeBarrier() {
        store.delete(path);
    }

    /** Waits until the barrier is removed, even if it is set again at once; false if it was still there after {@code timeout}. */
    public boolean waitOnBarrier(Duration timeout) throws InterruptedException {
        long deadline = WaitQueue.deadline(timeout);
        long firstSeen = Long.MAX_VALUE;
        try {
            while (true) {
                var barrier = store.get(Op.get(path));
                firstSeen = Math.min(firstSeen, barrier.revision());
                if (barrier.items().isEmpty() || barrier.items().getFirst().createRevision() > firstSeen) return true;
                if (!line.awaitChange(Keys.key(path), barrier.revision() + 1, Change::deleted, deadline)) return false;
            }
        } catch (StoreException e) {
            throw line.reason(e);
        }
    }
}
