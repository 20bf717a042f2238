package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Bytes;
import io.actd.client.Change;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.Watch;
import io.actd.client.WatchListener;
import io.actd.client.internal.Threads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A local cache of a key range that a watch keeps up to date. Reads make no remote call and see each transaction
 * atomically. While its member does not respond, the cache keeps its content and {@link #isCurrent} is false.
 */
public final class TreeCache implements AutoCloseable {
    private static final Executor AFTER_RETRY_DELAY =
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Threads::execute);

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final NavigableMap<Bytes, KeyValue> keyValues = new TreeMap<>(); // guarded by lock
    private final List<Consumer<Change>> listeners = new CopyOnWriteArrayList<>();
    private final Store store;
    private final Keys keys;
    private Watch watch; // guarded by lock
    private boolean closed; // guarded by lock
    private volatile boolean failed;
    private long revision; // guarded by lock
    private volatile boolean current = true;
    private long interruptions; // guarded by lock

    /** The newest key and the number of keys when the watch resumed, until the cache has them. Guarded by lock. */
    private Result.@Nullable GetResult catchUpTarget;

    /** Loads these keys and watches them until the cache is closed. */
    public TreeCache(Store store, Keys keys) {
        this.store = requireNonNull(store, "store");
        this.keys = requireNonNull(keys, "keys");
        var snapshot = store.getAll(keys);
        snapshot.keyValues().forEach(keyValue -> keyValues.put(keyValue.key(), keyValue));
        revision = snapshot.revision();
        watch = store.watch(keys, revision + 1, new CacheUpdater());
    }

    /**
     * Replaces a watch that has failed permanently, for example while the user had no permission.
     *
     * @throws StoreException if the new watch fails too
     */
    void resumeIfFailed() {
        lock.lock();
        try {
            if (!failed || closed) return;
            failed = false;
            watch.close();
            watch = store.watch(keys, revision + 1, new CacheUpdater());
            readCatchUpTarget(interruptions);
        } catch (RuntimeException e) {
            failed = true;
            throw e;
        } finally {
            lock.unlock();
        }
    }

    private final class CacheUpdater implements WatchListener {
        @Override
        public void onChange(Change change) {
            onChange(List.of(change));
        }

        @Override
        public void onChange(List<Change> changes) {
            apply(changes, changes.get(changes.size() - 1).revision());
        }

        /** Reports the differences between the cached and the reloaded keys as changes, including deletions. */
        @Override
        public void onResync(Result.GetResult snapshot) {
            var changes = new ArrayList<Change>();
            var deleted = new TreeMap<>(keyValues); // only this listener's thread writes items
            for (var keyValue : snapshot.keyValues()) {
                var old = deleted.remove(keyValue.key());
                if (!keyValue.equals(old)) changes.add(new Change(keyValue, false, old));
            }
            for (var old : deleted.values()) {
                var keyValue = new KeyValue(old.key(), Bytes.EMPTY, 0, snapshot.revision(), 0, 0);
                changes.add(new Change(keyValue, true, old));
            }
            apply(changes, snapshot.revision());
        }

        @Override
        public void onDisconnected(String reason) {
            onInterrupted();
        }

        @Override
        public void onReconnected() {
            locked(() -> readCatchUpTarget(interruptions));
        }

        @Override
        public void onError(StoreException cause) {
            onInterrupted();
            failed = true;
            WatchListener.super.onError(cause);
        }
    }

    private void onInterrupted() {
        locked(() -> {
            current = false;
            catchUpTarget = null;
            interruptions++;
        });
    }

    /**
     * Finds out what the resumed watch has yet to deliver. A progress request cannot tell, because the member ignores
     * it while another watch waits for the next revision (spec W-23).
     *
     * @param interruption the number of the interruption that has ended
     */
    private void readCatchUpTarget(long interruption) {
        var newest =
                Op.get(keys).keysOnly().order(Op.Order.MOD_REVISION_DESCENDING).limit(1);
        store.async()
                .get(newest)
                .whenComplete((target, failure) -> locked(() -> {
                    if (interruption != interruptions || closed || store.isClosed()) return;
                    if (failure == null) {
                        catchUpTarget = target;
                        checkCaughtUp();
                    } else {
                        AFTER_RETRY_DELAY.execute(() -> readCatchUpTarget(interruption));
                    }
                }));
    }

    /** Once the cache has the newest put, it can lack only deletes, and then it has more keys than the store. */
    private void checkCaughtUp() {
        var target = catchUpTarget;
        if (target == null) return;
        long newestPut = target.first().map(KeyValue::modRevision).orElse(0L);
        if (revision >= target.revision() || (revision >= newestPut && keyValues.size() == target.count())) {
            catchUpTarget = null;
            current = !closed;
        }
    }

    private void locked(Runnable work) {
        lock.lock();
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }

    private void apply(List<Change> changes, long at) {
        lock.lock();
        try {
            for (var change : changes) {
                if (change.deleted()) keyValues.remove(change.key());
                else keyValues.put(change.key(), change.keyValue());
            }
            revision = at;
            checkCaughtUp();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        for (var change : changes) {
            for (var listener : listeners) notifyListener(listener, change);
        }
    }

    /** Calls one listener. If it fails, the others are still called. */
    private static void notifyListener(Consumer<Change> listener, Change change) {
        try {
            listener.accept(change);
        } catch (RuntimeException e) {
            System.getLogger("io.actd.client").log(Level.WARNING, "a listener failed", e);
        }
    }

    /** Reads a key from the cache. */
    public Optional<KeyValue> get(String key) {
        lock.lock();
        try {
            return Optional.ofNullable(keyValues.get(Bytes.of(key)));
        } finally {
            lock.unlock();
        }
    }

    /** Returns all key-values, sorted by key and consistent at one revision. */
    public List<KeyValue> keyValues() {
        lock.lock();
        try {
            return List.copyOf(keyValues.values());
        } finally {
            lock.unlock();
        }
    }

    /**
     * Whether the cache is receiving updates, as far as the client knows. It is false from when the client notices that
     * the member does not respond until the cache has the changes that it has missed. Makes no remote call.
     */
    public boolean isCurrent() {
        return current && !store.isClosed();
    }

    /** Calls {@code listener} for each later change, after it has been applied to the cache. */
    public void onChange(Consumer<Change> listener) {
        listeners.add(listener);
    }

    /**
     * Waits until the cache contains a write to one of its keys.
     *
     * @param written the revision that the write returned
     * @return false on a timeout
     */
    public boolean await(long written, Duration timeout) throws InterruptedException {
        long left = TimeUnit.NANOSECONDS.convert(timeout);
        lock.lock();
        try {
            while (revision < written) {
                if (left <= 0) return false;
                left = changed.awaitNanos(left);
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Stops following the store. */
    @Override
    public void close() {
        lock.lock();
        try {
            closed = true;
            onInterrupted();
            watch.close();
        } finally {
            lock.unlock();
        }
    }
}
