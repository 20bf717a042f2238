package io.actd.extensions.standby;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/** Waits for conditions of the applied state, which the {@link Standby} checks after each update. Thread-safe. */
final class Conditions {
    private record Waiter(BooleanSupplier condition, long deadlineNanos, CompletableFuture<Boolean> result) {}

    private final Clock clock;
    private final Executor executor;

    /** Guarded by this. */
    private final List<Waiter> waiters = new ArrayList<>();

    /** @param executor runs the dependents of the stages */
    Conditions(Clock clock, Executor executor) {
        this.clock = clock;
        this.executor = executor;
    }

    /**
     * Returns whether the condition has come true within this time.
     *
     * @param condition must read only memory
     */
    synchronized CompletionStage<Boolean> await(Duration timeout, BooleanSupplier condition) {
        if (condition.getAsBoolean()) return Stages.of(true);
        var result = new CompletableFuture<Boolean>();
        waiters.add(new Waiter(condition, clock.nanoTime() + timeout.toNanos(), result));
        return result;
    }

    synchronized void check() {
        long now = clock.nanoTime();
        waiters.removeIf(waiter -> {
            boolean holds = waiter.condition().getAsBoolean();
            if (!holds && now - waiter.deadlineNanos() < 0) return false;
            waiter.result().completeAsync(() -> holds, executor);
            return true;
        });
    }
}
