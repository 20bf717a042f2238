package io.actd.requests.scheduler;

import com.google.common.util.concurrent.MoreExecutors;
import com.typesafe.config.Config;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.memory.ConnectionShare;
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
 * The calls that wait for memory of one budget: in order on each connection, and the connections in turn. The shares of
 * the budget divide its bytes fairly. This is no {@link FairQueue}, because a waiter whose own share is used up must
 * not hold up the next one.
 *
 * <p>Each waiter is accounted for in another budget, which bounds the queue. Thread-safe.
 */
public final class MemoryQueue {
    private record Entry(Waiter waiter, ConnectionShare share, BooleanSupplier tryAcquire) {}

    private final MemoryBudgets.Pool budget;
    private final long timeoutNanos;
    private final Executor executor;
    private final Clock clock;
    private final AtomicBoolean listening = new AtomicBoolean();
    private final AtomicBoolean dispatchQueued = new AtomicBoolean();

    // Guarded by this. The share that was served last comes last.
    private final SequencedMap<ConnectionShare, SequencedSet<Entry>> waiters = new LinkedHashMap<>();
    private boolean sweeping;

    /**
     * Creates an empty queue.
     *
     * @param budget the pool from which the shares of the waiters take their memory
     * @param config contains {@code actd.scheduler.memory-timeout}
     * @param executor completes the futures of waiters, one at a time
     */
    public MemoryQueue(MemoryBudgets.Pool budget, Config config, Executor executor, Clock clock) {
        this.budget = budget;
        this.timeoutNanos = config.getDuration("actd.scheduler.memory-timeout").toNanos();
        this.executor = MoreExecutors.newSequentialExecutor(executor);
        this.clock = clock;
    }

    /**
     * Returns a future that completes right after {@code tryAcquire} has succeeded, on the same thread. It fails with
     * {@link OverloadException} if the client cannot wait any longer, or has gone. Completing it from outside leaves
     * the queue.
     */
    public CompletableFuture<?> await(Requester requester, ConnectionShare share, BooleanSupplier tryAcquire) {
        var entry = new Entry(new Waiter(requester, requester.flow(), clock), share, tryAcquire);
        synchronized (this) {
            waiters.computeIfAbsent(share, absent -> new LinkedHashSet<>()).add(entry);
            if (!sweeping) scheduleSweep();
        }
        entry.waiter.turn.thenRun(() -> remove(entry));
        dispatchSoon();
        return entry.waiter.turn;
    }

    /** Returns whether a new call on this share would overtake another. */
    public synchronized boolean hasWaiters(ConnectionShare share) {
        return !waiters.isEmpty() && waiters.containsKey(share);
    }

    int waiting(Operation.Priority priority) {
        return (int) all().stream()
                .filter(entry -> entry.waiter.flow.priority() == priority)
                .count();
    }

    private synchronized List<Entry> all() {
        return waiters.values().stream().flatMap(Set::stream).toList();
    }

    private synchronized @Nullable Entry first(ConnectionShare share) {
        var queue = waiters.get(share);
        return queue == null ? null : queue.getFirst();
    }

    private synchronized void remove(Entry entry) {
        var queue = waiters.get(entry.share);
        if (queue == null || !queue.remove(entry)) return;
        if (queue.isEmpty()) waiters.remove(entry.share);
        else waiters.putLast(entry.share, queue);
    }

    private void dispatchSoon() {
        if (dispatchQueued.compareAndSet(false, true)) executor.execute(this::dispatch);
    }

    private void dispatch() {
        dispatchQueued.set(false);
        Queue<ConnectionShare> round;
        synchronized (this) {
            round = new ArrayDeque<>(waiters.keySet());
        }
        if (!round.isEmpty() && listening.compareAndSet(false, true)) {
            budget.onNextRelease(() -> {
                listening.set(false);
                dispatchSoon();
            });
        }
        // While a connection without memory waits, the busy ones of its client get none. Their small requests would
        // starve a large one.
        var yielding = new HashSet<Client>();
        for (var share = round.poll(); share != null; share = round.poll()) {
            var entry = first(share);
            if (entry == null || (yielding.contains(entry.waiter.flow.client()) && !share.isNearlyUnused())) continue;
            if (rejectIfExpired(entry)) {
                round.add(share);
            } else if (entry.tryAcquire.getAsBoolean()) {
                remove(entry);
                entry.waiter.start();
                round.add(share);
            } else if (share.isNearlyUnused()) {
                yielding.add(entry.waiter.flow.client());
            }
        }
    }

    private boolean rejectIfExpired(Entry entry) {
        if (!entry.waiter.isExpired(timeoutNanos)) return false;
        remove(entry);
        entry.waiter.reject();
        return true;
    }

    private synchronized void scheduleSweep() {
        sweeping = !waiters.isEmpty();
        if (sweeping) clock.schedule(Waiter.SWEEP_INTERVAL, () -> executor.execute(this::sweep));
    }

    private void sweep() {
        all().forEach(this::rejectIfExpired);
        scheduleSweep();
        dispatchSoon();
    }
}
