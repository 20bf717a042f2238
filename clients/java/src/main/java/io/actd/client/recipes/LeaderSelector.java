package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.client.StoreException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Elects one program at a time as leader, and runs the leader's task in it. After a lost session or a finished task the program
 * takes part in the next election, until this is closed. {@code etcdctl elect} and Go's {@code concurrency.Election} take part in
 * the same election.
 */
public final class LeaderSelector implements AutoCloseable {
    /** The work that only the leader does. */
    @FunctionalInterface
    public interface Task {
        /**
         * Leads until it returns. It is interrupted as soon as leadership may be lost.
         *
         * @param leadership its {@link LockHandle#stillHeld} is the condition for writes that only the leader may do
         */
        void lead(LockHandle leadership) throws InterruptedException;
    }

    private static final System.Logger LOG = System.getLogger("io.actd.client");
    private static final long PAUSE_MILLIS = 500;

    private final Store store;
    private final String path;
    private final String id;
    private final Duration life;
    private final Task task;
    private final Thread thread;
    /** Completed when this takes part in no more elections. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    private volatile @Nullable Thread leader;
    private volatile boolean closed;

    /**
     * Takes part in the election from now on.
     *
     * @param path name of the election
     * @param id the name of this program in {@link #leader()}
     * @param life how long others wait for a leader that is dead or cut off
     */
    public LeaderSelector(Store store, String path, String id, Duration life, Task task) {
        this.store = requireNonNull(store, "store");
        this.path = requireNonNull(path, "path");
        this.id = requireNonNull(id, "id");
        this.life = requireNonNull(life, "life");
        this.task = requireNonNull(task, "task");
        this.thread = Thread.ofVirtual().name("actd-election-" + path).start(() -> {
            try {
                run();
            } finally {
                ended.complete(null);
            }
        });
    }

    private void run() {
        while (!closed && !store.isClosed()) {
            try (var session = store.session(life)) {
                var leadership = new InterProcessMutex(store, session, path).acquire(id, WaitQueue.FOR_EVER);
                if (leadership.isPresent()) lead(leadership.get());
            } catch (InterruptedException e) {
                // by close()
            } catch (StoreException e) {
                if (!closed && !store.isClosed())
                    LOG.log(Level.WARNING, "not in the election " + path + " for now: " + e.getMessage());
            }
            pause(); // also after a task that ends at once
        }
    }

    private void lead(LockHandle leadership) throws InterruptedException {
        var leading = Thread.ofVirtual().name("actd-leader-" + path).unstarted(() -> {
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
            leading.join(); // the next leader must not begin before
            throw e;
        } finally {
            leadership.close();
        }
    }

    private void pause() {
        try {
            if (!closed && !store.isClosed()) TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        } catch (InterruptedException e) {
            // closed
        }
    }

    /** The id of the program that leads. For a program in Go or {@code etcdctl} it is the value that it proposed. */
    public Optional<String> leader() {
        var oldest =
                Op.get(Keys.prefix(path + "/")).order(Op.Order.OLDEST_FIRST).limit(1);
        return store.get(oldest).first().map(KeyValue::asString);
    }

    /** Ends the task, then leaves the election. The task itself may call this to resign; it must then return. */
    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        if (Thread.currentThread() == leader) return;
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }
}
