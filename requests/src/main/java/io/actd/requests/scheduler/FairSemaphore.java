package io.actd.requests.scheduler;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import io.actd.actors.queue.FairQueue;
import io.actd.persistence.environment.Clock;
import io.actd.statemachine.operation.Operation;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous semaphore whose waiters are in a {@link FairQueue}. A request of any size is admitted while the limit
 * is not reached. Each waiter belongs to a call that has reserved memory, which bounds the queue. Thread-safe.
 */
public final class FairSemaphore {
    /** How long a request without a deadline may wait. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** @param position how many waiters of its flow were ahead when it arrived */
    private record Entry(Waiter waiter, long permits, boolean rejectable, int position) {
        boolean isExpired() {
            return rejectable && waiter.isExpired(MAX_WAIT_NANOS);
        }
    }

    private final LongPredicate hasRoom;
    private final Executor executor;
    private final Clock clock;

    // Guarded by this.
    private final FairQueue<Entry> waiters = new FairQueue<>();
    private final Multiset<Operation.Priority> waiting = EnumMultiset.create(Operation.Priority.class);
    private long used;
    private boolean dispatching;
    private boolean sweeping;

    /**
     * Creates a semaphore with no permit in use.
     *
     * @param hasRoom tells from the permits in use whether another request may start
     * @param executor completes the futures of waiters
     */
    FairSemaphore(LongPredicate hasRoom, Executor executor, Clock clock) {
        this.hasRoom = hasRoom;
        this.executor = executor;
        this.clock = clock;
    }

    /**
     * Starts a task when it has a permit, and releases that when the task completes. Fails with
     * {@link OverloadException} if none comes in time.
     */
    public <T> CompletableFuture<T> run(Requester requester, Supplier<CompletableFuture<T>> task) {
        CompletableFuture<?> turn = tryAcquire(1)
                ? CompletableFuture.completedFuture(null)
                : acquire(requester, requester.flow(), 1, 1, true);
        return turn.thenCompose(admitted -> task.get()).whenComplete((response, failure) -> {
            if (!turn.isCompletedExceptionally()) release(1);
        });
    }

    /** Takes the permits if nobody has to wait. */
    synchronized boolean tryAcquire(long permits) {
        if (!waiters.isEmpty() || !hasRoom.test(used)) return false;
        used += permits;
        return true;
    }

    /**
     * Returns a future that completes when the permits are taken.
     *
     * @param cost what the flow is charged
     * @param rejectable whether the future fails with {@link OverloadException} if the client cannot wait, or has gone
     */
    CompletableFuture<?> acquire(Requester requester, Flow flow, long permits, long cost, boolean rejectable) {
        var waiter = new Waiter(requester, flow, clock);
        synchronized (this) {
            var overload = rejectable ? overload(flow, requester.remainingNanos()) : null;
            if (overload != null) return CompletableFuture.failedFuture(overload);
            waiters.add(
                    flow,
                    cost,
                    new Entry(waiter, permits, rejectable, waiters.itemsOf(flow).size()));
            waiting.add(flow.priority());
            if (!sweeping) scheduleSweep();
        }
        release(0);
        return waiter.turn;
    }

    /**
     * Returns the error for a request that would wait too long in this flow, or null. Under lasting overload every
     * request waits for as long as this check allows, so it must leave time to execute.
     */
    synchronized @Nullable OverloadException overload(Flow flow, long remainingNanos) {
        long nanos = expectedWaitNanos(waiters.itemsOf(flow));
        return nanos > 0 && nanos > remainingNanos / 4 * 3 ? new OverloadException(nanos) : null;
    }

    /**
     * Estimates the wait behind these entries. Extrapolates from the time in which the first waiter has moved to the
     * front, but at most to twice that. A burst, or a pause such as an election, says nothing about the rate of
     * service.
     */
    private static long expectedWaitNanos(Collection<Entry> ahead) {
        var first = Iterables.getFirst(ahead, null);
        if (first == null || first.position == 0) return 0;
        return (long) (first.waiter.waitedNanos() * Math.min(2, (double) ahead.size() / first.position));
    }

    /** Charges for measured cost. The flow is needed only if anybody waits. */
    synchronized void charge(Supplier<Flow> flow, long cost) {
        if (!waiters.isEmpty()) waiters.charge(flow.get(), cost);
    }

    void release(long permits) {
        if (needsDispatch(permits)) executor.execute(this::dispatch);
    }

    /** Like {@link #release}, for a caller that runs on the executor. */
    void releaseAndDispatch(long permits) {
        if (needsDispatch(permits)) dispatch();
    }

    private synchronized boolean needsDispatch(long releasedPermits) {
        used -= releasedPermits;
        if (dispatching || waiters.isEmpty() || !hasRoom.test(used)) return false;
        dispatching = true;
        return true;
    }

    private void dispatch() {
        for (var entry = next(); entry != null; entry = next()) {
            if (entry.isExpired()) {
                release(entry.permits);
                entry.waiter.reject();
            } else {
                entry.waiter.start();
            }
        }
    }

    private synchronized @Nullable Entry next() {
        var entry = hasRoom.test(used) ? waiters.poll() : null;
        dispatching = entry != null;
        if (entry == null) return null;
        used += entry.permits;
        waiting.remove(entry.waiter.flow.priority());
        return entry;
    }

    private void scheduleSweep() {
        sweeping = !waiters.isEmpty();
        if (sweeping) clock.schedule(Waiter.SWEEP_INTERVAL, () -> executor.execute(this::sweep));
    }

    private void sweep() {
        List<Entry> expired;
        synchronized (this) {
            expired = waiters.removeIf(Entry::isExpired);
            expired.forEach(entry -> waiting.remove(entry.waiter.flow.priority()));
            scheduleSweep();
        }
        expired.forEach(entry -> entry.waiter.reject());
        release(0);
    }

    synchronized int waiting(Operation.Priority priority) {
        return waiting.count(priority);
    }
}
