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
    private final WaitQueue line;
    private final String path;
    private final String waiters;
    private final String ready;
    private final int members;
    private @Nullable LockHandle place;
    private long round;

    /** Creates a barrier for {@code members} processes. */
    public DistributedDoubleBarrier(Store store, Session session, String path, int members) {
        this.store = store;
        this.line = new WaitQueue(store, session);
        this.path = requireNonNull(path, "path");
        this.waiters = path + "/waiters/";
        this.ready = path + "/ready";
        this.members = members;
    }

    /** Waits until all processes have entered. On a timeout, leaves again and returns false. */
    public boolean enter(Duration timeout) throws InterruptedException {
        if (place != null) throw new IllegalStateException("the barrier was already entered");
        long deadline = WaitQueue.deadline(timeout);
        var own = line.join(waiters, "");
        boolean begun = false;
        try {
            while (!begun) {
                var seen = store.when()
                        .then(Op.get(ready), Op.get(Keys.prefix(waiters)).keysOnly())
                        .commit();
                long mark = seen.got(0).first().map(item -> item.modRevision()).orElse(0L);
                if (mark > own.token()) {
                    round = mark;
                    begun = true;
                } else if (seen.got(1).items().stream()
                                .filter(waiter ->
                                        waiter.createRevision() > mark) // older ones are still leaving the last round
                                .count()
                        >= members) {
                    store.when(Keys.key(ready).hasModRevision(mark))
                            .then(Op.put(ready, ""))
                            .repeatable()
                            .commit();
                } else if (!line.awaitChange(
                        Keys.prefix(path + "/"), seen.revision() + 1, change -> !change.deleted(), deadline)) {
                    return false;
                }
            }
            place = own;
            return true;
        } catch (StoreException e) {
            throw line.reason(e);
        } finally {
            if (!begun) own.close();
        }
    }

    /** Leaves, and waits until all processes of this round have left. Returns false on a timeout. */
    public boolean leave(Duration timeout) throws InterruptedException {
        if (place == null) throw new IllegalStateException("the barrier was not entered");
        long deadline = WaitQueue.deadline(timeout);
        place.close();
        place = null;
        var others = Keys.prefix(waiters);
        try {
            while (true) {
                var left = store.get(Op.get(others).keysOnly().createdBefore(round));
                if (left.items().isEmpty()) return true;
                if (!line.awaitChange(others, left.revision() + 1, Change::deleted, deadline)) return false;
            }
        } catch (StoreException e) {
            throw line.reason(e);
        }
    }
}
