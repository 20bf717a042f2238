package io.actd.requests.scheduler;

import io.actd.persistence.environment.Clock;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Admits the queries of clients to the lessor, whose queues are first in, first out, and also carry the keep-alives.
 * Futures fail with {@link OverloadException} if the turn does not come in time. Thread-safe.
 */
public final class LessorAdmission {
    private static final int MAX_LOOKUPS = 1024;
    /** Concurrent requests share one list, but each response is encoded by itself. */
    private static final int MAX_LISTS = 8;

    private final FairSemaphore lookups;
    private final FairSemaphore lists;

    LessorAdmission(Executor executor, Clock clock) {
        this.lookups = new FairSemaphore(used -> used < MAX_LOOKUPS, executor, clock);
        this.lists = new FairSemaphore(used -> used < MAX_LISTS, executor, clock);
    }

    /** Starts a query about one lease in its turn. */
    public <T> CompletableFuture<T> lookUp(Requester requester, Supplier<CompletableFuture<T>> query) {
        return admit(lookups, requester, query);
    }

    /** Starts a query about all leases in its turn. */
    public <T> CompletableFuture<T> list(Requester requester, Supplier<CompletableFuture<T>> query) {
        return admit(lists, requester, query);
    }

    int waiting(Operation.Priority priority) {
        return lookups.waiting(priority) + lists.waiting(priority);
    }

    private static <T> CompletableFuture<T> admit(
            FairSemaphore permits, Requester requester, Supplier<CompletableFuture<T>> query) {
        CompletableFuture<?> turn = permits.tryAcquire(1)
                ? CompletableFuture.completedFuture(null)
                : permits.acquire(requester, requester.flow(), 1, 1, true);
        return turn.thenCompose(admitted -> query.get()).whenComplete((response, failure) -> {
            if (!turn.isCompletedExceptionally()) permits.release(1);
        });
    }
}
