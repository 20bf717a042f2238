package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Bytes;
import io.actd.client.Change;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.Watch;
import io.actd.client.WatchListener;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * A local cache of a key range that a watch keeps up to date. Reads make no remote call and see each transaction
 * atomically. While the connection is lost, the cache keeps its content and {@link #isCurrent} is false.
 */
public final class TreeCache implements AutoCloseable {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final NavigableMap<Bytes, KeyValue> items = new TreeMap<>(); // guarded by lock
    private final List<Consumer<Change>> listeners = new CopyOnWriteArrayList<>();
    private final Store store;
    private final Watch watch;
    private long revision; // guarded by lock
    private volatile boolean current = true;

    /** Loads these keys and watches them until the cache is closed. */
    public TreeCache(Store store, Keys keys) {
        this.store = requireNonNull(store, "store");
        var copy = store.copy(requireNonNull(keys, "keys"));
        copy.items().forEach(item -> items.put(item.key(), item));
        revision = copy.revision();
        watch = store.watch(keys, revision + 1, new Follower());
    }

    private final class Follower implements WatchListener {
        @Override
        public void changed(Change change) {
            changed(List.of(change));
        }

        @Override
        public void changed(List<Change> changes) {
            apply(changes, changes.getLast().revision());
        }

        /** Reports the differences between the cached and the reloaded keys as changes, including deletions. */
        @Override
        public void refreshed(Result.Got copy) {
            var changes = new ArrayList<Change>();
            var gone = new TreeMap<>(items); // only this listener's thread writes items
            for (var item : copy.items()) {
                var old = gone.remove(item.key());
                if (!item.equals(old)) changes.add(new Change(item, false, old));
            }
            for (var old : gone.values()) {
                var item = new KeyValue(old.key(), Bytes.EMPTY, 0, copy.revision(), 0, 0);
                changes.add(new Change(item, true, old));
            }
            apply(changes, copy.revision());
        }

        @Override
        public void interrupted(String reason) {
            current = false;
        }

        @Override
        public void resumed() {
            current = true;
        }

        @Override
        public void failed(StoreException cause) {
            current = false;
            WatchListener.super.failed(cause);
        }
    }

    private void apply(List<Change> changes, long at) {
        lock.lock();
        try {
            for (var change : changes) {
                if (change.deleted()) items.remove(change.key());
                else items.put(change.key(), change.item());
            }
            revision = at;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        for (var change : changes) for (var listener : listeners) tell(listener, change);
    }

    /** Calls one listener. If it fails, the others are still called. */
    private static void tell(Consumer<Change> listener, Change change) {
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
            return Optional.ofNullable(items.get(Bytes.of(key)));
        } finally {
            lock.unlock();
        }
    }

    /** Returns all key-values, sorted by key and consistent at one revision. */
    public List<KeyValue> items() {
        lock.lock();
        try {
            return List.copyOf(items.values());
        } finally {
            lock.unlock();
        }
    }

    /** Whether the cache is still receiving updates, as far as the client knows. */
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
        current = false;
        watch.close();
    }
}
