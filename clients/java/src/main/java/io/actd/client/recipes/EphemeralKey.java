package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.internal.Threads;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A key that exists as long as this process runs. If its session is lost, for example after a network failure, the key
 * is written again as soon as the store is reachable.
 */
public final class EphemeralKey implements AutoCloseable {
    private static final long RETRY_DELAY_MILLIS = 500;

    private final Store store;
    private final Op.Put put;
    private final Duration ttl;
    private final Thread thread;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile @Nullable Session session;

    /**
     * Writes the key and keeps it in the store.
     *
     * @param ttl how long the key remains after this process has died or was disconnected
     */
    public EphemeralKey(Store store, Op.Put put, Duration ttl) {
        this.store = requireNonNull(store, "store");
        this.put = requireNonNull(put, "put");
        this.ttl = requireNonNull(ttl, "ttl");
        register();
        this.thread = Threads.start("actd-ephemeral-key", this::keepRegistered);
    }

    private void register() {
        var next = store.session(ttl);
        session = next; // so that close() revokes it, even if the write fails
        try {
            store.when().then(put.withSession(next)).idempotent().commit();
        } catch (StoreException e) {
            next.revoke();
            throw e;
        }
    }

    private void keepRegistered() {
        try {
            while (closed.getCount() > 0 && !store.isClosed()) {
                var now = session;
                if (now != null && now.isAlive()) {
                    var lost = new CountDownLatch(1);
                    now.lost().thenRun(lost::countDown);
                    lost.await();
                } else if (!closed.await(RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS)) {
                    tryRegister();
                }
            }
        } catch (InterruptedException e) {
            // closed
        }
    }

    private void tryRegister() {
        try {
            register();
        } catch (StoreException e) {
            // the store is still unreachable
        }
    }

    /** Deletes the key. */
    @Override
    public void close() {
        closed.countDown();
        thread.interrupt();
        Uninterruptibles.joinUninterruptibly(thread);
        var last = session;
        if (last != null) last.close();
    }
}
