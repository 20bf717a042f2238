package io.actd.client.recipes;

import static com.google.common.util.concurrent.Uninterruptibles.joinUninterruptibly;
import static java.util.Objects.requireNonNull;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.internal.Threads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Elects one process at a time as leader and runs a task in it. After the task returns or the session is lost, the
 * process joins the election again, until the selector is closed. It is compatible with {@code etcdctl elect} and Go's
 * {@code concurrency.Election}.
 */
public final class LeaderSelector implements AutoCloseable {
    /** The work that only the leader does. */
    @FunctionalInterface
    public interface Task {
        /**
         * Runs while this process is the leader; returning gives up leadership. The thread is interrupted as soon as
         * leadership may be lost.
         *
         * @param leadership its {@link LockHandle#stillHeld} condition guards the leader's writes
         */
        void lead(LockHandle leadership) throws InterruptedException;
    }

    private static final System.Logger LOG = System.getLogger("io.actd.client");
    private static final long RETRY_DELAY_MILLIS = 500;

    private final Store store;
    private final String path;
    private final String id;
    private final Duration ttl;
    private final Task task;
    private final Thread thread;
    /** Completes when this selector has left the election for good. */
    final CompletableFuture<Void> stopped = new CompletableFuture<>();

    private volatile @Nullable Thread leader;
    private volatile boolean closed;

    /**
     * Joins the election.
     *
     * @param path the name of the election
     * @param id identifies this process in {@link #leader()}
     * @param ttl the session's TTL: how long other candidates wait for a dead or disconnected leader
     */
    public LeaderSelector(Store store, String path, String id, Duration ttl, Task task) {
        this.store = requireNonNull(store, "store");
        this.path = requireNonNull(path, "path");
        this.id = requireNonNull(id, "id");
        this.ttl = requireNonNull(ttl, "ttl");
        this.task = requireNonNull(task, "task");
        this.thread = Threads.start("actd-election-" + path, () -> {
            try {
                run();
            } finally {
                stopped.complete(null);
            }
        });
    }

    private void run() {
        while (!closed && !store.isClosed()) {
            try (var session = store.session(ttl)) {
                var leadership = new InterProcessMutex(store, session, path).acquire(id, WaitQueue.FOREVER);
                if (leadership.isPresent()) lead(leadership.get());
            } catch (InterruptedException e) {
                // by close()
            } catch (StoreException e) {
                if (!closed && !store.isClosed()) {
                    LOG.log(Level.WARNING, "failed to campaign in election " + path + ", retrying: " + e.getMessage());
                }
            }
            pause(); // also after a task that returns at once
        }
    }

    private void lead(LockHandle leadership) throws InterruptedException {
        var leading = Threads.unstarted("actd-leader-" + path, () -> {
            try {
                task.lead(leadership);
            } catch (InterruptedException e) {
                // no longer leader
            } catch (RuntimeException e) {
                LOG.log(Level.WARNING, "the leader's task of " + path + " failed", e);
            }
        });
        leader = leading;
        leading.start();
        leadership.session().lost().thenRun(leading::interrupt);
        try {
            leading.join();
        } catch (InterruptedException e) {
            leading.interrupt();
            joinUninterruptibly(leading); // the next leader must not start before the task has stopped
            throw e;
        } finally {
            leadership.close();
        }
    }

    private void pause() {
        try {
            if (!closed && !store.isClosed()) TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
        } catch (InterruptedException e) {
            // closed
        }
    }

    /** The ID of the current leader. For a Go application or {@code etcdctl}, this is its proposal. */
    public Optional<String> leader() {
        var oldestFirst = Op.get(Keys.prefix(path + "/")).order(Op.Order.OLDEST_FIRST);
        return WaitQueue.firstWaiter(store, oldestFirst).map(KeyValue::asString);
    }

    /** Stops the task, then leaves the election. The task itself may call this to resign; it must then return. */
    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        if (Thread.currentThread() != leader) joinUninterruptibly(thread);
    }

    /** Like {@link #close}, without blocking the caller. */
    public CompletionStage<Void> closeAsync() {
        return Background.run(this::close);
    }
}
