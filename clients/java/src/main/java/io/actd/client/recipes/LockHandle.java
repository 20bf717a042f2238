package io.actd.client.recipes;

import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.internal.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * A lock, permit or leadership held by this process. It is released by {@link #close}, or when its session's lease is
 * gone.
 */
public final class LockHandle implements AutoCloseable {
    private static final long RETRY_MILLIS = 200;

    private final Store store;
    private final Session session;
    private final Bytes key;
    private final long token;
    private volatile boolean released;

    LockHandle(Store store, Session session, Bytes key, long token) {
        this.store = store;
        this.session = session;
        this.key = key;
        this.token = token;
    }

    /**
     * A condition that is true in the store as long as this is held, and never again. Use it for writes that only the
     * holder may do.
     *
     * <pre>{@code
     * boolean done = store.when(lock.stillHeld()).then(put("stock/7", "11")).commit().succeeded();
     * }</pre>
     */
    public Condition stillHeld() {
        return Keys.key(key).hasCreateRevision(token);
    }

    /** The fencing token, for other systems that compare tokens. It is higher than that of every earlier holder. */
    public long token() {
        return token;
    }

    /**
     * Whether the lock is certainly still held, by the local clock. The process may be paused right after this returns.
     */
    public boolean isHeld() {
        return !released && session.isAlive();
    }

    /** The key that represents this holder in the store. */
    public Bytes key() {
        return key;
    }

    Session session() {
        return session;
    }

    /**
     * Releases the lock. If the store does not respond, a background thread retries as long as the session is alive.
     */
    @Override
    public void close() {
        if (markReleased()) release();
    }

    /** Like {@link #close}, without blocking the caller. {@link #isHeld} is false as soon as this returns. */
    public CompletionStage<Void> closeAsync() {
        return markReleased() ? Background.run(this::release) : CompletableFuture.completedStage(null);
    }

    private boolean markReleased() {
        boolean held = isHeld();
        released = true;
        return held;
    }

    private void release() {
        try {
            delete(store, stillHeld());
        } catch (StoreException e) {
            deleteLater(store, session, stillHeld());
        }
    }

    private static void delete(Store store, Condition owned) {
        store.when(owned).then(Op.delete(owned.keys())).idempotent().commit();
    }

    /** Deletes the key in the background if {@code owned} holds. Retries until it succeeds or the session is lost. */
    static void deleteLater(Store store, Session session, Condition owned) {
        Threads.start("actd-release", () -> {
            while (session.isAlive()) {
                try {
                    TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
                    delete(store, owned);
                    return;
                } catch (StoreException e) {
                    // try again
                } catch (InterruptedException e) {
                    return;
                }
            }
        });
    }
}
