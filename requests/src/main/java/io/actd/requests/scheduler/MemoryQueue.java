package io.actd.requests.scheduler;

import com.google.common.util.concurrent.MoreExecutors;
import com.typesafe.config.Config;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets.Share;
import io.actd.statemachine.operation.Operation;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The calls that wait for memory of one budget: in order on each connection, and the connections in turn. The shares of the budget
 * divide its bytes fairly. This is no {@link FairQueue}, because a waiter whose own share is used up must not hold up the next one.
 *
 * <p>Each waiter is accounted for in another budget, which bounds the queue. Thread-safe.
 */
public final class MemoryQueue {
    private final class Waiter {
        final Requester requester;
        final Flow flow;
        final Share share;
        final BooleanSupplier tryAcquire;
        final long sinceNanos = clock.nanoTime();
        final CompletableFuture<@Nullable Void> turn = new CompletableFuture<>();

        Waiter(Requester requester, Share share, BooleanSupplier tryAcquire) {
            this.requester = requester;
            this.flow = requester.flow();
            this.share = share;
            this.tryAcquire = tryAcquire;
        }

        boolean isExpired() {
            long remaining = requester.remainingNanos();
            return requester.isAbandoned()
                    || (remaining == Long.MAX_VALUE ? clock.nanoTime() - sinceNanos > timeoutNanos : remaining <= 0);
        }

        void complete(boolean acquired) {
            remove(this);
            long waitedNanos = clock.nanoTime() - sinceNanos;
            requester.onDequeued(waitedNanos);
            if (acquired) turn.complete(null);
            else turn.completeExceptionally(FairSemaphore.overload(waitedNanos));
        }
    }

    private final Share budget;
    private final long timeoutNanos;
    private final Executor executor;
    private final Clock clock;
    private final AtomicBoolean listening = new AtomicBoolean();
    private final AtomicBoolean dispatchQueued = new AtomicBoolean();

    // Guarded by this. The share that was served last comes last.
    private final SequencedMap<Share, SequencedSet<Waiter>> waiters = new LinkedHashMap<>();
    private boolean sweeping;

    /**
     * @param budget the member's share
     * @param config contains {@code actd.scheduler.memory-timeout}
     * @param executor completes the futures of waiters, one at a time
     */
    public MemoryQueue(Share budget, Config config, Executor executor, Clock clock) {
        this.budget = budget;
        this.timeoutNanos = config.getDuration("actd.scheduler.memory-timeout").toNanos();
        this.executor = MoreExecutors.newSequentialExecutor(executor);
        this.clock = clock;
    }

    /**
     * Returns a future that completes right after {@code tryAcquire} has succeeded, on the same thread. It fails with
     * {@link OverloadException} if the client cannot wait any longer, or has gone. Completing it from outside leaves the queue.
     */
    public CompletableFuture<?> await(Requester requester, Share share, BooleanSupplier tryAcquire) {
        var waiter = new Waiter(requester, share, tryAcquire);
        synchronized (this) {
            waiters.computeIfAbsent(share, absent -> new LinkedHashSet<>()).add(waiter);
            if (!sweeping) scheduleSweep();
        }
        waiter.turn.thenRun(() -> remove(waiter));
        dispatchSoon();
        return waiter.turn;
    }

    /** Returns whether a new call on this share would overtake another. */
    public synchronized boolean hasWaiters(Share share) {
        return !waiters.isEmpty() && waiters.containsKey(share);
    }

    int waiting(Operation.Priority priority) {
        return (int) all().stream()
                .filter(waiter -> waiter.flow.priority() == priority)
                .count();
    }

    private synchronized List<Waiter> all() {
        return waiters.values().stream().flatMap(Set::stream).toList();
    }

    private synchronized @Nullable Waiter first(Share share) {
        var queue = waiters.get(share);
        return queue == null ? null : queue.getFirst();
    }

    private synchronized void remove(Waiter waiter) {
        var queue = waiters.get(waiter.share);
        if (queue == null || !queue.remove(waiter)) return;
        if (queue.isEmpty()) waiters.remove(waiter.share);
        else waiters.putLast(waiter.share, queue);
    }

    private void dispatchSoon() {
        if (dispatchQueued.compareAndSet(false, true)) executor.execute(this::dispatch);
    }

    private void dispatch() {
        dispatchQueued.set(false);
        Queue<Share> round;
        synchronized (this) {
            round = new ArrayDeque<>(waiters.keySet());
        }
        if (!round.isEmpty() && listening.compareAndSet(false, true))
            budget.onNextRelease(() -> {
                listening.set(false);
                dispatchSoon();
            });
        // While a connection without memory waits, the busy ones of its client get none. Their small requests would
        // starve a large one.
        var yielding = new HashSet<Client>();
        for (var share = round.poll(); share != null; share = round.poll()) {
            var waiter = first(share);
            if (waiter == null || (yielding.contains(waiter.flow.client()) && !share.isNearlyUnused())) continue;
            boolean expired = waiter.isExpired();
            if (expired || waiter.tryAcquire.getAsBoolean()) {
                waiter.complete(!expired);
                round.add(share);
            } else if (share.isNearlyUnused()) {
                yielding.add(waiter.flow.client());
            }
        }
    }

    private synchronized void scheduleSweep() {
        sweeping = !waiters.isEmpty();
        if (sweeping) clock.schedule(FairSemaphore.SWEEP_INTERVAL, () -> executor.execute(this::sweep));
    }

    private void sweep() {
        for (var waiter : all()) {
            if (waiter.isExpired()) waiter.complete(false);
        }
        scheduleSweep();
        dispatchSoon();
    }
}
