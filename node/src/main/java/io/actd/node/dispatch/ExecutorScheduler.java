package io.actd.node.dispatch;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.util.concurrent.Uninterruptibles;
import com.typesafe.config.Config;
import java.io.Closeable;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.actor.AbstractScheduler;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.dispatch.MonitorableThreadFactory;
import org.apache.pekko.event.LoggingAdapter;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

/**
 * A Pekko scheduler on the JDK's scheduled executor, whose thread sleeps until the next task is due. Pekko's default
 * scheduler wakes up every 10 ms, also in an idle member (ADR 10). Thread-safe.
 */
public final class ExecutorScheduler extends AbstractScheduler implements Closeable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** Treats an error like a fatal one in an actor. */
    final Thread.UncaughtExceptionHandler fatalErrors;

    /** Completes when {@link #close} has ended. */
    final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    private final ScheduledThreadPoolExecutor executor;

    /**
     * The waiting tasks that must run even if the scheduler is closed first. With these, Pekko stops its dispatchers.
     */
    private final Set<Runnable> runOnClose = ConcurrentHashMap.newKeySet();

    /** Starts the scheduler's thread. Pekko calls this constructor by reflection. */
    public ExecutorScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
        this.fatalErrors = ((MonitorableThreadFactory) threads).exceptionHandler();
        this.executor = new ScheduledThreadPoolExecutor(1, threads, (task, stopped) -> {
            throw new IllegalStateException("the scheduler is closed");
        });
        executor.setRemoveOnCancelPolicy(true);
        executor.prestartCoreThread(); // in a system that is not daemonic, this thread keeps the JVM running
        ActorSystems.onCreated(this);
    }

    @Override
    public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext context) {
        boolean runsOnClose = task instanceof Scheduler.TaskRunOnClose;
        if (runsOnClose) runOnClose.add(task);
        Runnable due = () -> {
            if (!runsOnClose || runOnClose.remove(task)) dispatch(task, context);
        };
        return new Timer(executor.schedule(due, delay.toNanos(), NANOSECONDS));
    }

    @Override
    @SuppressWarnings("deprecation") // scheduleAtFixedRate calls it
    public Cancellable schedule(
            FiniteDuration initialDelay, FiniteDuration interval, Runnable task, ExecutionContext context) {
        return new Timer(executor.scheduleAtFixedRate(
                () -> dispatch(task, context), initialDelay.toNanos(), interval.toNanos(), NANOSECONDS));
    }

    /** Passes a due task to its context, and reports a failure, which the executor would hide in its future. */
    private void dispatch(Runnable task, ExecutionContext context) {
        try {
            context.execute(task);
        } catch (RuntimeException e) {
            context.reportFailure(e);
        } catch (Error e) {
            fatalErrors.uncaughtException(Thread.currentThread(), e);
        }
    }

    @Override
    public double maxFrequency() {
        return 1000;
    }

    @Override
    public void close() {
        executor.shutdownNow();
        var unused = Uninterruptibles.awaitTerminationUninterruptibly(executor, CLOSE_TIMEOUT);
        for (var task : Set.copyOf(runOnClose)) {
            if (runOnClose.remove(task)) task.run();
        }
        closed.complete(true);
    }

    private record Timer(Future<?> future) implements Cancellable {
        @Override
        public boolean cancel() {
            return future.cancel(false);
        }

        @Override
        public boolean isCancelled() {
            return future.isCancelled();
        }
    }
}
