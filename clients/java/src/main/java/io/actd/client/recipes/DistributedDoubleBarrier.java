package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Change;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.StoreException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Lets a fixed number of processes start and finish a computation together. A process whose session is lost counts as
 * having left. The barrier can be reused at once: each round is identified by a revision of the key {@code PATH/ready}.
 */
public final class DistributedDoubleBarrier {
    private final Store store;
    private final WaitQueue waitQueue;
    private final String path;
    private final String waiters;
    private final String ready;
    private final int members;
    private @Nullable LockHandle waiter;
    private long round;

    /** Creates a barrier for {@code members} processes. */
    public DistributedDoubleBarrier(Store store, Session session, String path, int members) {
        this.store = store;
        this.waitQueue = new WaitQueue(store, session);
        this.path = requireNonNull(path, "path");
        this.waiters = path + "/waiters/";
        this.ready = path + "/ready";
        this.members = members;
    }

    /** Waits until all processes have entered. On a timeout, leaves again and returns false. */
    public boolean enter(Duration timeout) throws InterruptedException {
        if (waiter != null) throw new IllegalStateException("the barrier was already entered");
        long deadline = WaitQueue.deadline(timeout);
        var own = waitQueue.join(waiters, "");
        boolean entered = false;
        try {
            while (!entered) {
                var seen = store.when()
                        .then(Op.get(ready), Op.get(Keys.prefix(waiters)).keysOnly())
                        .commit();
                long readyRevision = seen.getResult(0)
                        .first()
                        .map(keyValue -> keyValue.modRevision())
                        .orElse(0L);
                if (readyRevision > own.token()) {
                    round = readyRevision;
                    entered = true;
                } else if (seen.getResult(1).keyValues().stream()
                                .filter(waiter -> waiter.createRevision()
                                        > readyRevision) // older ones are still leaving the last round
                                .count()
                        >= members) {
                    store.when(Keys.key(ready).hasModRevision(readyRevision))
                            .then(Op.put(ready, ""))
                            .idempotent()
                            .commit();
                } else if (!waitQueue.awaitChange(
                        Keys.prefix(path + "/"), seen.revision() + 1, change -> !change.deleted(), deadline)) {
                    return false;
                }
            }
            waiter = own;
            return true;
        } catch (StoreException e) {
            throw waitQueue.translate(e);
        } finally {
            if (!entered) own.close();
        }
    }

    /** Leaves, and waits until all processes of this round have left. Returns false on a timeout. */
    public boolean leave(Duration timeout) throws InterruptedException {
        if (waiter == null) throw new IllegalStateException("the barrier was not entered");
        long deadline = WaitQueue.deadline(timeout);
        waiter.close();
        waiter = null;
        var others = Keys.prefix(waiters);
        try {
            while (true) {
                var remaining = store.get(Op.get(others).keysOnly().createdBefore(round));
                if (remaining.keyValues().isEmpty()) return true;
                if (!waitQueue.awaitChange(others, remaining.revision() + 1, Change::deleted, deadline)) return false;
            }
        } catch (StoreException e) {
            throw waitQueue.translate(e);
        }
    }
}
