package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Store;
import java.lang.System.Logger.Level;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/** Follows the leader of an election without taking part in it. */
public final class LeaderObserver implements AutoCloseable {
    private final TreeCache candidates;
    private final Consumer<Optional<String>> listener;
    private final ReentrantLock lock = new ReentrantLock();

    // Guarded by lock.
    private boolean started;
    private Optional<String> reported = Optional.empty();

    /**
     * Starts to follow the election at {@code path}.
     *
     * @param listener receives the leader's ID, or empty while there is no candidate: first on the calling thread, then
     *     whenever it changes, one call at a time. A leadership that ends at once may be skipped.
     */
    public LeaderObserver(Store store, String path, Consumer<Optional<String>> listener) {
        this.listener = requireNonNull(listener, "listener");
        this.candidates = new TreeCache(store, Keys.prefix(requireNonNull(path, "path") + "/"));
        candidates.onChange(change -> report());
        report();
    }

    private void report() {
        lock.lock();
        try {
            var leader = leader();
            if (started && leader.equals(reported)) return;
            started = true;
            reported = leader;
            listener.accept(leader);
        } catch (RuntimeException e) {
            System.getLogger("io.actd.client").log(Level.WARNING, "a listener failed", e);
        } finally {
            lock.unlock();
        }
    }

    /** The ID of the leader that was last seen. Makes no remote call. */
    public Optional<String> leader() {
        return candidates.keyValues().stream()
                .filter(WaitQueue::isWaiter)
                .min(Comparator.comparingLong(KeyValue::createRevision))
                .map(KeyValue::asString);
    }

    /** Stops following the election. */
    @Override
    public void close() {
        candidates.close();
    }
}
