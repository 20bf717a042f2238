package io.actd.requests.scheduler;

import io.actd.persistence.environment.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Runs blocking tasks on a number of threads, in fair order, and charges each flow for the time that its tasks take.
 * Thread-safe.
 */
public final class FairPool {
    /** What a task costs beyond its measured time. */
    private static final long DISPATCH_NANOS = 10_000;

    final FairSemaphore threads;
    private final Executor executor;
    private final Clock clock;

    /**
     * Creates a pool that runs at most {@code parallelism} tasks at a time.
     *
     * @param executor has at least {@code parallelism} threads for this pool
     */
    public FairPool(int parallelism, Executor executor, Clock clock) {
        this.threads = new FairSemaphore(used -> used < parallelism, executor, clock);
        this.executor = executor;
        this.clock = clock;
    }

    /**
     * Returns a future that completes after the task, or fails with {@link OverloadException} instead of running it.
     */
    public <T> CompletableFuture<T> submit(Requester requester, Supplier<T> task) {
        var result = new CompletableFuture<T>();
        // Dependent stages, which encode the response, also run on the thread and are charged.
        Executor charged = steps -> executor.execute(() -> run(requester::flow, steps));
        if (threads.tryAcquire(1)) return result.completeAsync(task, charged);
        threads.acquire(requester, requester.flow(), 1, DISPATCH_NANOS, true)
                .handle((turn, overload) -> overload == null
                        ? result.completeAsync(task, charged)
                        : result.completeExceptionally(overload));
        return result;
    }

    /** Runs the task in its turn, however late that is. */
    public void execute(Requester requester, Supplier<Flow> flow, Runnable task) {
        Runnable start = () -> executor.execute(() -> run(flow, task));
        if (threads.tryAcquire(1)) start.run();
        else threads.acquire(requester, flow.get(), 1, DISPATCH_NANOS, false).thenRun(start);
    }

    private void run(Supplier<Flow> flow, Runnable task) {
        long startNanos = clock.nanoTime();
        try {
            task.run();
        } finally {
            threads.charge(flow, clock.nanoTime() - startNanos);
            threads.releaseAndDispatch(1);
        }
    }
}
