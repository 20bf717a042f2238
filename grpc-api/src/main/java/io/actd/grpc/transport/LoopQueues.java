package io.actd.grpc.transport;

import com.typesafe.config.Config;
import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.queue.FairQueue;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.MemoryQueue;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The requests that wait on one event loop: for memory, and for their turn. The loop starts a bounded number of
 * requests before it polls its sockets again, so that a new request of another client waits for these, and not for all
 * busy connections. Confined to the loop.
 */
final class LoopQueues {
    static final int REQUESTS_PER_ITERATION = 64;

    /** An iteration starts no further turn after this time. Responses and watch events wait for it on the same loop. */
    static final long ITERATION_NANOS = Duration.ofMillis(5).toNanos();

    /** The responses to the requests of one turn share a system call. */
    private static final int REQUESTS_PER_TURN = 16;

    private static final int MAX_QUEUED = 4096;

    /** The requests that wait for memory before their clients may send the rest of their bodies. */
    final MemoryQueue incomplete;
    /**
     * The complete requests that wait for memory. They have their own queue, so that no stalled upload holds them up.
     */
    final MemoryQueue complete;

    private final EventExecutor loop;
    private final BooleanSupplier memoryIsScarce;
    private final LongSupplier nanoTime;
    private final FairQueue<Flow> turns = new FairQueue<>();
    private final Map<Flow, Queue<Runnable>> requests = new HashMap<>();
    private int queued;
    private int started;
    private boolean iterationScheduled;

    LoopQueues(
            EventExecutor loop,
            MemoryBudgets.Pool requestMemory,
            BooleanSupplier memoryIsScarce,
            Config config,
            LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.loop = loop;
        this.memoryIsScarce = memoryIsScarce;
        Executor unlessClosed = new EventLoop(loop, loop::inEventLoop)::offer;
        this.incomplete = new MemoryQueue(requestMemory, config, unlessClosed, Clock.system());
        this.complete = new MemoryQueue(requestMemory, config, unlessClosed, Clock.system());
    }

    /** Returns whether a request may start at once, and counts it if so. */
    boolean tryStart() {
        if (queued > 0 || started >= REQUESTS_PER_ITERATION) return false;
        // Early enough that a loop with few requests per iteration never reaches the limit.
        if (++started >= REQUESTS_PER_ITERATION / 2) scheduleIteration();
        return true;
    }

    /** Starts a request in its turn. A full queue makes room by starting the next ones at once. */
    void startLater(Flow flow, Runnable start) {
        var ofFlow = requests.computeIfAbsent(flow, absent -> new ArrayDeque<>());
        if (ofFlow.isEmpty()) turns.add(flow, 1, flow);
        ofFlow.add(start);
        scheduleIteration();
        if (++queued > MAX_QUEUED || memoryIsScarce.getAsBoolean()) runTurn();
    }

    /**
     * Schedules the next iteration, unless one is scheduled already. Unlike a submitted task, a scheduled one cannot
     * run twice without a poll in between.
     */
    private void scheduleIteration() {
        if (iterationScheduled || loop.isShuttingDown()) return;
        iterationScheduled = true;
        loop.schedule(this::iterate, 0, TimeUnit.NANOSECONDS);
    }

    private void iterate() {
        iterationScheduled = false;
        started = 0;
        long startNanos = nanoTime.getAsLong();
        while (queued > 0 && started < REQUESTS_PER_ITERATION) {
            runTurn();
            if (nanoTime.getAsLong() - startNanos >= ITERATION_NANOS) break;
        }
        if (started > 0) scheduleIteration();
    }

    private void runTurn() {
        var flow = Objects.requireNonNull(turns.poll());
        var ofFlow = Objects.requireNonNull(requests.get(flow));
        var batch = new ArrayList<Runnable>();
        while (batch.size() < REQUESTS_PER_TURN && !ofFlow.isEmpty()) batch.add(ofFlow.remove());
        if (ofFlow.isEmpty()) requests.remove(flow);
        else turns.add(flow, 1, flow);
        turns.charge(flow, batch.size() - 1L);
        queued -= batch.size();
        started += batch.size();
        batch.forEach(Runnable::run);
    }
}
