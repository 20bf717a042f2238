package io.actd.requests.scheduler;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A task that waits in a {@link FairSemaphore} or a {@link MemoryQueue}. */
final class Waiter {
    /** How often a queue drops the waiters that have expired, and notices a limit that has risen by itself. */
    static final Duration SWEEP_INTERVAL = Duration.ofMillis(250);

    final Flow flow;
    final CompletableFuture<@Nullable Void> turn = new CompletableFuture<>();

    private final Requester requester;
    private final Clock clock;
    private final long sinceNanos;

    Waiter(Requester requester, Flow flow, Clock clock) {
        this.requester = requester;
        this.flow = flow;
        this.clock = clock;
        this.sinceNanos = clock.nanoTime();
    }

    long waitedNanos() {
        return clock.nanoTime() - sinceNanos;
    }

    /**
     * Returns whether the client has gone, or has less than a tenth of its time left. A task that starts so late would
     * use the resource and still miss its deadline. Without a deadline it waits for {@code maxNanos}.
     */
    boolean isExpired(long maxNanos) {
        long remaining = requester.remainingNanos();
        long waited = waitedNanos();
        return requester.isAbandoned() || (remaining == Long.MAX_VALUE ? waited > maxNanos : remaining <= waited / 9);
    }

    void start() {
        requester.onDequeued(waitedNanos());
        turn.complete(null);
    }

    void reject() {
        long nanos = waitedNanos();
        requester.onDequeued(nanos);
        turn.completeExceptionally(new OverloadException(nanos));
    }
}
