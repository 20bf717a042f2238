package io.actd.grpc.transport;

import com.google.common.primitives.Longs;
import io.actd.grpc.call.Metadata;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.requests.RpcException;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.Requester;
import io.actd.statemachine.operation.Operation.Priority;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes one request from its head to its handler. Each step is skipped unless the request has to wait:
 *
 * <ol>
 *   <li>An incomplete unary request waits for the memory of its whole body, and only then may its client send the rest. So partly
 *       received requests never wait for each other.
 *   <li>The complete request waits for its turn on the event loop.
 *   <li>It waits until its client has memory for another call.
 * </ol>
 *
 * <p>Confined to the event loop.
 */
final class Admission implements Requester {
    /** The heap of a waiting request, apart from its head and body. */
    private static final int WAITING_BYTES = 512;

    private enum Step {
        RECEIVING,
        AWAITING_BODY_MEMORY,
        COLLECTING,
        AWAITING_TURN,
        AWAITING_CALL_MEMORY,
        DONE;

        boolean isQueued() {
            return this == AWAITING_BODY_MEMORY || this == AWAITING_TURN || this == AWAITING_CALL_MEMORY;
        }
    }

    final RequestHead head;
    final ClientConnection.Sender sender;

    private final Exchange exchange;
    private final ClientConnection connection;
    private final RequestClassifier.Route route;

    private Step step = Step.RECEIVING;
    private boolean counted;
    private long sinceNanos;
    private long stepSinceNanos;
    private long queuedNanos;
    private long timeoutNanos = -1;
    private @Nullable CompletableFuture<?> waiter;
    private @Nullable Future<?> timer;

    Admission(Exchange exchange, RequestHead head) {
        this.exchange = exchange;
        this.connection = exchange.connection;
        this.head = head;
        this.route = connection.port.classifier.route(head);
        this.sender = connection.sender(head.token(), route.priority());
    }

    boolean isUnary() {
        return route.maxBodyBytes() > 0;
    }

    /** Continues with the bytes that have arrived. May be repeated. */
    void advance() {
        if (step.compareTo(Step.AWAITING_TURN) >= 0) return;
        if (exchange.body.isComplete()) awaitTurn();
        else if (step == Step.RECEIVING) receive();
        else if (exchange.body.isTooLong()) exchange.handle(0);
    }

    private void receive() {
        long bytes = declaredBytes();
        if (!isUnary() || bytes > route.maxBodyBytes()) {
            exchange.handle(0); // the handler reads it as a stream, or knows the error
        } else if (!tryCount()) {
            exchange.fail(RpcException.noMemory());
        } else if (bytes < 0) {
            startTimer();
        } else {
            var share = sender.memory().of(Budget.REQUESTS);
            BooleanSupplier reserve = () -> exchange.body.tryCollect((int) bytes, share);
            if (!connection.queues.bodies.hasWaiters(share) && reserve.getAsBoolean()) collect((int) bytes);
            else
                await(
                        Step.AWAITING_BODY_MEMORY,
                        connection.queues.bodies.await(this, share, reserve),
                        () -> collect((int) bytes));
        }
    }

    /** Returns -1 until gRPC's prefix has arrived, and {@link Long#MAX_VALUE} for a body without a length. */
    private long declaredBytes() {
        if (head.isGrpc()) return exchange.body.firstFrameBytes();
        var length = Longs.tryParse(Objects.requireNonNullElse(head.field("content-length"), ""));
        return length == null || length < 0 ? Long.MAX_VALUE : length;
    }

    private void collect(int bytes) {
        enter(Step.COLLECTING);
        startTimer();
        exchange.allow(bytes);
    }

    private void startTimer() {
        if (timer == null)
            timer = connection.schedule(
                    () -> exchange.fail(new TimeoutException()), connection.port.settings.requestTimeout);
    }

    private void awaitTurn() {
        if (connection.queues.tryStart() || !tryCount()) {
            awaitCallMemory();
            return;
        }
        enter(Step.AWAITING_TURN);
        connection.queues.startLater(flow(), () -> {
            if (step == Step.AWAITING_TURN) awaitCallMemory();
        });
    }

    private void awaitCallMemory() {
        var share = sender.memory().of(Budget.CALLS);
        long bytes = route.callBytes(exchange.body.receivedBytes());
        if (!connection.queues.calls.hasWaiters(share) && share.hasRoom(bytes)) exchange.handle(bytes);
        else if (route.priority() == Priority.STATUS || !tryCount()) exchange.handle(0);
        else
            await(
                    Step.AWAITING_CALL_MEMORY,
                    connection.queues.calls.await(this, share, () -> share.hasRoom(bytes)),
                    () -> exchange.handle(bytes));
    }

    /** Accounts for the request while it waits. False if there is no memory for that. */
    private boolean tryCount() {
        if (!counted) {
            if (!exchange.tryHold(WAITING_BYTES)) return false;
            counted = true;
            sinceNanos = System.nanoTime();
            timeoutNanos = Metadata.parseTimeoutNanos(Objects.requireNonNullElse(head.field("grpc-timeout"), ""));
        }
        return exchange.body.tryReserve();
    }

    private void await(Step waiting, CompletableFuture<?> memory, Runnable next) {
        enter(waiting);
        waiter = memory;
        memory.whenComplete((granted, overload) -> {
            if (step != waiting) return;
            if (overload == null) next.run();
            else exchange.fail(RpcException.of(overload));
        });
    }

    /** Leaves all queues. */
    void close() {
        enter(Step.DONE);
    }

    /** Returns the time in the queues that the request has left. */
    long queuedNanos() {
        return queuedNanos;
    }

    /** Records a request that does not become a call. */
    void recordUnserved(boolean rejected) {
        connection.port.classifier.recordUnserved(flow(), queuedNanos, rejected);
    }

    private void enter(Step next) {
        var previous = step;
        step = next;
        if (previous.isQueued()) queuedNanos += System.nanoTime() - stepSinceNanos;
        if (next.isQueued()) stepSinceNanos = System.nanoTime();
        if (timer != null) timer.cancel(false);
        if (waiter != null) waiter.complete(null);
        timer = null;
        waiter = null;
        count(previous, -1);
        count(next, 1);
    }

    private void count(Step waiting, int change) {
        switch (waiting) {
            case AWAITING_BODY_MEMORY -> exchange.addWaitingBodies(change);
            case AWAITING_TURN -> connection.addAwaitingTurn(change);
            case AWAITING_CALL_MEMORY -> connection.addAwaitingMemory(change, sender);
            case RECEIVING, COLLECTING, DONE -> {}
        }
    }

    @Override
    public Flow flow() {
        return new Flow(route.priority(), sender.client(), connection);
    }

    @Override
    public long remainingNanos() {
        return timeoutNanos <= 0 ? Long.MAX_VALUE : timeoutNanos - (System.nanoTime() - sinceNanos);
    }

    @Override
    public boolean isAbandoned() {
        return step == Step.DONE;
    }

    @Override
    public void onDequeued(long waitedNanos) {
        // Measured in enter, for all queues.
    }
}
