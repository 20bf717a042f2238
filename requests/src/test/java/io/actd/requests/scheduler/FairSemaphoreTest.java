package io.actd.requests.scheduler;

import static org.junit.jupiter.api.Assertions.*;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.statemachine.operation.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FairSemaphoreTest {
    private final VirtualClock clock = new VirtualClock();
    private final FairSemaphore semaphore = new FairSemaphore(used -> used < 1, Runnable::run, clock);
    private boolean gone;

    @BeforeEach
    void takeThePermit() {
        assertTrue(semaphore.tryAcquire(1));
    }

    private CompletableFuture<?> acquire(String user, int timeoutSeconds, boolean rejectable) {
        long deadline = clock.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
        var requester = new Requester() {

            @Override
            public Flow flow() {
                return new Flow(Operation.Priority.NORMAL, new Client(Client.Kind.USER, user), 0);
            }

            @Override
            public long remainingNanos() {
                return timeoutSeconds == 0 ? Long.MAX_VALUE : deadline - clock.nanoTime();
            }

            @Override
            public boolean isAbandoned() {
                return gone;
            }

            @Override
            public void onDequeued(long waitedNanos) {}
        };
        return semaphore.acquire(requester, requester.flow(), 1, 1, rejectable);
    }

    @Test
    void taskFails_itsPermitGoesToTheNextOne() {
        var requester = Requester.of(new Flow(Operation.Priority.LEASE, Client.MEMBER, 0));
        var first = new CompletableFuture<String>();
        var unused = semaphore.run(requester, () -> first);
        var second = semaphore.run(requester, () -> CompletableFuture.completedFuture("served"));
        semaphore.release(1);
        assertFalse(second.isDone());

        first.completeExceptionally(new IllegalStateException());
        assertEquals("served", second.getNow("waiting"));
    }

    @Test
    void burstDuringAPause_isQueued() {
        var turns = new ArrayList<CompletableFuture<?>>();
        for (int i = 0; i < 4000; i++) {
            turns.add(acquire("a", 5, true));
            clock.advance(Duration.ofMillis(1));
        }
        for (var turn : turns) {
            assertFalse(turn.isDone());
            semaphore.release(1);
            assertEquals(Future.State.SUCCESS, turn.state());
        }
    }

    @Test
    void deadlineCannotBeMet_rejectsAtOnceButOnlyThatFlow() {
        for (int i = 0; i < 100; i++) acquire("a", 0, true);
        for (int i = 0; i < 3; i++) {
            clock.advance(Duration.ofSeconds(1));
            semaphore.release(1);
        }
        var rejection = (OverloadException) acquire("a", 5, true).exceptionNow();
        assertEquals(Duration.ofSeconds(2), rejection.retryAfter());
        assertFalse(acquire("b", 5, true).isDone());
    }

    /** The resource serves one task every 10 ms, and a response takes another 50 ms. */
    @Test
    void tenTimesTheCapacity_tasksStartInTimeAndMostOthersAreRejectedAtOnce() {
        var inTime = new AtomicInteger();
        int rejectedAtOnce = 0;
        for (int millis = -10_000; millis < 10_000; millis++) {
            if (millis == 0) {
                inTime.set(0);
                rejectedAtOnce = 0;
            }
            long latestStart = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(950);
            var turn = acquire("a", 1, true);
            if (turn.isCompletedExceptionally()) rejectedAtOnce++;
            turn.thenRun(() -> inTime.addAndGet(clock.nanoTime() <= latestStart ? 1 : 0));
            clock.advance(Duration.ofMillis(1));
            if (millis % 10 == 0) semaphore.release(1);
        }
        assertEquals(1000, inTime.get());
        assertTrue(rejectedAtOnce > 6000, rejectedAtOnce + " of 9000");
    }

    @Test
    void clientHasGone_waitersAreDroppedWithoutTakingPermits() {
        var swept = acquire("a", 0, true);
        gone = true;
        clock.advance(Waiter.SWEEP_INTERVAL);
        assertTrue(swept.isCompletedExceptionally());
        var reached = acquire("a", 0, true);
        semaphore.release(1);
        assertTrue(reached.isCompletedExceptionally());
        assertEquals(0, semaphore.waiting(Operation.Priority.NORMAL));
        assertTrue(semaphore.tryAcquire(1));
    }

    @Test
    void noDeadline_waitIsBoundedUnlessTheResponseHasBegun() {
        var request = acquire("a", 0, true);
        var chunk = acquire("a", 0, false);
        clock.advance(Waiter.SWEEP_INTERVAL.plusNanos(FairSemaphore.MAX_WAIT_NANOS));
        assertTrue(request.isCompletedExceptionally());
        assertFalse(chunk.isDone());
    }
}
