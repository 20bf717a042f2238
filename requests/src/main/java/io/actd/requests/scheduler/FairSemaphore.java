package io.actd.requests.scheduler;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import io.actd.actors.queue.FairQueue;
import io.actd.persistence.environment.Clock;
import io.actd.statemachine.operation.Operation;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous semaphore whose waiters are in a {@link FairQueue}. A request of any size is admitted while the limit is not reached.
 * Each waiter belongs to a call that has reserved memory, which bounds the queue. Thread-safe.
 */
final class FairSemaphore {
    /** How long a request without a deadline may wait. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** How often waiters are dropped whose client has gone, and a limit that has risen by itself is noticed. */
    static final Duration SWEEP_INTERVAL = Duration.ofMillis(250);

    private static final long MIN_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** @param position how many waiters of its flow were ahead when it arrived */
    private record Waiter(
            Requester requester,
            Operation.Priority priority,
            long permits,
            boolean rejectable,
            long sinceNanos,
            int position,
            CompletableFuture<@Nullable Void> turn) {
        boolean isExpired(long nowNanos) {
            if (!rejectable) return false;
            long remaining = requester.remainingNanos();
            return requester.isAbandoned()
                    || (remaining == Long.MAX_VALUE ? nowNanos - sinceNanos > MAX_WAIT_NANOS : remaining <= 0);
        }
    }

    private final LongPredicate hasRoom;
    private final Executor executor;
    private final Clock clock;

    // Guarded by this.
    private final FairQueue<Waiter> waiters = new FairQueue<>();
    private final Multiset<Operation.Priority> waiting = EnumMultiset.create(Operation.Priority.class);
    private long used;
    private boolean dispatching;
    private boolean sweeping;

    /**
     * @param hasRoom tells from the permits in use whether another request may start
     * @param executor completes the futures of waiters
     */
    FairSemaphore(LongPredicate hasRoom, Executor executor, Clock clock) {
        this.hasRoom = hasRoom;
        this.executor = executor;
        this.clock = clock;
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
        var turn = new CompletableFuture<@Nullable Void>();
        long now = clock.nanoTime();
        synchronized (this) {
            var ahead = waiters.itemsOf(flow);
            long expectedNanos = expectedWaitNanos(ahead, now);
            if (rejectable && expectedNanos > 0 && expectedNanos > requester.remainingNanos())
                return CompletableFuture.failedFuture(overload(expectedNanos));
            waiters.add(
                    flow, cost, new Waiter(requester, flow.priority(), permits, rejectable, now, ahead.size(), turn));
            waiting.add(flow.priority());
            if (!sweeping) scheduleSweep();
        }
        release(0);
        return turn;
    }

    /**
     * Extrapolates from the time in which the first waiter has moved to the front, but at most to twice that. A burst, or a pause such as an
     * election, says nothing about the rate of service.
     */
    private static long expectedWaitNanos(Collection<Waiter> ahead, long nowNanos) {
        var first = Iterables.getFirst(ahead, null);
        if (first == null || first.position == 0) return 0;
        return (long) ((nowNanos - first.sinceNanos) * Math.min(2, (double) ahead.size() / first.position));
    }

    static OverloadException overload(long waitNanos) {
        return new OverloadException(Duration.ofNanos(Math.clamp(waitNanos / 2, MIN_RETRY_NANOS, MAX_RETRY_NANOS)));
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
        for (var waiter = next(); waiter != null; waiter = next()) {
            long now = clock.nanoTime();
            if (waiter.isExpired(now)) {
                release(waiter.permits);
                reject(waiter, now);
            } else {
                waiter.requester.onDequeued(now - waiter.sinceNanos);
                waiter.turn.complete(null);
            }
        }
    }

    private synchronized @Nullable Waiter next() {
        var waiter = hasRoom.test(used) ? waiters.poll() : null;
        dispatching = waiter != null;
        if (waiter == null) return null;
        used += waiter.permits;
        waiting.remove(waiter.priority);
        return waiter;
    }

    private static void reject(Waiter waiter, long nowNanos) {
        waiter.requester.onDequeued(nowNanos - waiter.sinceNanos);
        waiter.turn.completeExceptionally(overload(nowNanos - waiter.sinceNanos));
    }

    private void scheduleSweep() {
        sweeping = !waiters.isEmpty();
        if (sweeping) clock.schedule(SWEEP_INTERVAL, () -> executor.execute(this::sweep));
    }

    private void sweep() {
        long now = clock.nanoTime();
        List<Waiter> expired;
        synchronized (this) {
            expired = waiters.removeIf(waiter -> waiter.isExpired(now));
            expired.forEach(waiter -> waiting.remove(waiter.priority));
            scheduleSweep();
        }
        expired.forEach(waiter -> reject(waiter, now));
        release(0);
    }

    synchronized int waiting(Operation.Priority priority) {
        return waiting.count(priority);
    }
}
