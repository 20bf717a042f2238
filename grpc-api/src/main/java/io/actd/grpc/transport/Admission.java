package io.actd.grpc.transport;

import com.google.common.primitives.Longs;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.requests.Call;
import io.actd.requests.Caller;
import io.actd.requests.RpcException;
import io.actd.requests.memory.ConnectionShare;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.OverloadException;
import io.actd.requests.scheduler.Requester;
import io.actd.statemachine.operation.Operation.Priority;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes one request from its head to its handler. This is the only place where a request waits for its own memory. Each
 * step is skipped unless the request has to wait:
 *
 * <ol>
 *   <li>The request waits until its client has memory for the whole call, which follows from the declared size of the
 *       body.
 *   <li>Only then may the client send the rest of the body. So partly received requests never wait for each other.
 *   <li>The complete request waits for its turn on the event loop.
 * </ol>
 *
 * <p>A request that would miss its deadline is rejected before it is decoded, which costs a fraction of serving it.
 *
 * <p>The call then takes over the reservation (see {@link Caller.Lifetime}). Confined to the event loop.
 */
final class Admission implements Requester {
    /** The heap of a waiting request, apart from its head and body. */
    private static final int WAITING_BYTES = 512;

    /** Admission leaves this much of a share free for requests that cannot wait, such as the messages of a stream. */
    private static final int SPARE_BYTES = 24 << 10;

    /** On an overloaded connection, a request may queue for only this fraction of its usual time. */
    private static final int OVERLOAD_DIVISOR = 16;

    private enum Step {
        RECEIVING,
        /** The client has yet to send a part of the body. */
        INCOMPLETE_AWAITING_MEMORY,
        COLLECTING,
        COMPLETE_AWAITING_MEMORY,
        AWAITING_TURN,
        DONE;

        boolean isQueued() {
            return this == INCOMPLETE_AWAITING_MEMORY || this == COMPLETE_AWAITING_MEMORY || this == AWAITING_TURN;
        }
    }

    final RequestHead head;
    final RequestClassifier.Route route;
    final ClientConnection.Sender sender;

    private final Exchange exchange;
    private final ClientConnection connection;

    private final ConnectionShare share;
    /** Empty until the request is admitted. */
    private final MemoryBudgets.Reservation memory;

    /** When the request was sent, as far as that is known. */
    private final long sinceNanos;
    /** Not positive if the request has no deadline. */
    private final long timeoutNanos;

    private boolean handedOver;
    private Step step = Step.RECEIVING;
    private boolean counted;
    private long stepSinceNanos;
    /** The time that the request has waited for the event loop: to be read, and for its turn. */
    private long loopNanos;

    private long memoryNanos;
    private @Nullable CompletableFuture<?> waiter;
    private @Nullable Future<?> timer;

    Admission(Exchange exchange, RequestHead head) {
        this.exchange = exchange;
        this.connection = exchange.connection;
        this.head = head;
        this.route = connection.port.classifier.route(head);
        this.sender = connection.sender(head.token(), route.priority());
        this.share = sender.memory().of(Budget.REQUESTS);
        this.memory = share.reserve();
        this.loopNanos = exchange.unreadNanos();
        this.sinceNanos = System.nanoTime() - loopNanos;
        this.timeoutNanos = head.timeoutNanos();
    }

    boolean isUnary() {
        return route.maxBodyBytes() > 0;
    }

    /** Continues with the bytes that have arrived. May be repeated. */
    void advance() {
        if (step.compareTo(Step.COMPLETE_AWAITING_MEMORY) >= 0) return;
        var body = exchange.body;
        if (step == Step.RECEIVING) {
            // grpc-java sends the headers of a burst before its bodies.
            loopNanos = Math.max(loopNanos, exchange.unreadNanos());
            if (rejectIfLate()) return;
        }
        if (step == Step.COLLECTING) {
            if (body.isTooLong()) exchange.handle();
            else if (body.isComplete()) awaitTurn();
        } else if (body.isComplete()) {
            admitComplete();
        } else if (step == Step.RECEIVING) {
            admitIncomplete();
        }
    }

    private void admitComplete() {
        if (step != Step.RECEIVING) enter(Step.RECEIVING); // the body has arrived while the request waited
        int bytes = exchange.body.receivedBytes();
        var queue = connection.queues.complete;
        BooleanSupplier tryAdmit = () -> !yieldsToUpload() && tryReserve(bytes, SPARE_BYTES);
        if (!queue.hasWaiters(share) && tryAdmit.getAsBoolean()) awaitTurn();
        else if (route.priority() == Priority.STATUS) exchange.handle();
        else if (tryCount()) await(Step.COMPLETE_AWAITING_MEMORY, queue.await(this, share, tryAdmit), this::awaitTurn);
        else if (tryReserve(bytes, 0)) exchange.handle();
        else exchange.fail(RpcException.noMemory());
    }

    /**
     * Returns whether this request must wait for one whose body has yet to arrive. A flood of small requests would
     * never leave room for a large one, so it pauses until one upload of its connection runs.
     */
    private boolean yieldsToUpload() {
        return connection.queues.incomplete.hasWaiters(share) && connection.uploadBytes == 0 && !share.isNearlyUnused();
    }

    private void admitIncomplete() {
        long bytes = declaredBytes();
        var queue = connection.queues.incomplete;
        // Uploads can stall, so those of a connection leave as much free as they hold.
        BooleanSupplier tryAdmit = () -> tryReserve(bytes, SPARE_BYTES + connection.uploadBytes);
        Runnable collect = () -> collect((int) bytes);
        if (!isUnary() || bytes > route.maxBodyBytes()) exchange.handle(); // it reads a stream, or knows the error
        else if (!tryCount()) exchange.fail(RpcException.noMemory());
        else if (bytes < 0) startTimer();
        else if (!queue.hasWaiters(share) && tryAdmit.getAsBoolean()) collect.run();
        else if (route.priority() == Priority.STATUS && bytes <= WAITING_BYTES) collect.run();
        else await(Step.INCOMPLETE_AWAITING_MEMORY, queue.await(this, share, tryAdmit), collect);
    }

    /**
     * Reserves the memory of the call if that leaves {@code spareBytes} free. The head counts too, because a key can be
     * in the path.
     */
    private boolean tryReserve(long bodyBytes, long spareBytes) {
        long bytes = head.sizeBytes() + Call.CALL_BYTES + bodyBytes;
        long operationBytes = route.operationBytes(bodyBytes);
        // The call of a txn returns most of the estimate for its operations, so that counts as spare.
        return share.hasRoom(bytes + Math.max(spareBytes, operationBytes)) && memory.tryResize(bytes + operationBytes);
    }

    private void await(Step waiting, CompletableFuture<?> turn, Runnable next) {
        enter(waiting);
        waiter = turn;
        turn.whenComplete((granted, overload) -> {
            if (step != waiting) return;
            if (overload == null) next.run();
            else exchange.fail(RpcException.of(overload));
        });
    }

    /**
     * Returns the size that the client has declared for the body, or for its first gRPC frame. Returns -1 until gRPC's
     * prefix has arrived, and {@link Long#MAX_VALUE} for a body without a length.
     */
    private long declaredBytes() {
        if (head.isGrpc()) return exchange.body.firstFrameBytes();
        var length = Longs.tryParse(Objects.requireNonNullElse(head.field("content-length"), ""));
        return length == null || length < 0 ? Long.MAX_VALUE : length;
    }

    private void collect(int bytes) {
        enter(Step.COLLECTING);
        exchange.body.collectWhole(bytes);
        startTimer();
        exchange.allow(bytes);
    }

    private void startTimer() {
        if (timer == null) {
            timer = connection.schedule(
                    () -> exchange.fail(new TimeoutException()), connection.port.settings.requestTimeout);
        }
    }

    private void awaitTurn() {
        if (connection.queues.tryStart()) {
            exchange.handle();
            return;
        }
        enter(Step.AWAITING_TURN);
        connection.queues.startLater(flow(), () -> {
            if (step != Step.AWAITING_TURN) return;
            enter(Step.RECEIVING);
            if (!rejectIfLate()) exchange.handle();
        });
    }

    /**
     * Rejects a request that has waited for the event loop for half of its time, or that would wait too long for the
     * log. A rejection shows that the load is more than a burst. Queuing then gains nothing, so the following requests
     * of the connection may wait only briefly, as in CoDel.
     */
    private boolean rejectIfLate() {
        if (timeoutNanos <= 0 || !isUnary() || route.priority().isPrivileged()) return false;
        long allowedNanos = connection.isOverloaded(timeoutNanos) ? timeoutNanos / OVERLOAD_DIVISOR : timeoutNanos;
        var overload = loopNanos > allowedNanos / 2
                ? new OverloadException(loopNanos)
                : connection.port.classifier.overload(route, flow(), allowedNanos - loopNanos);
        // A degraded member serves the call or sends it to another member, whereas a rejection would fail it.
        if (overload == null || (remainingNanos() > 0 && connection.port.classifier.isDegraded())) return false;
        connection.onOverload(timeoutNanos);
        exchange.fail(RpcException.of(overload));
        return true;
    }

    /** Charges the request to its connection while it waits to be admitted. False if there is no memory for that. */
    private boolean tryCount() {
        if (!counted) {
            if (!exchange.tryHold(WAITING_BYTES)) return false;
            counted = true;
        }
        return exchange.body.tryReserve();
    }

    /** Offers the memory of the request to its call. Returns false if the request has none. */
    boolean handOverMemory(Caller.Lifetime lifetime) {
        handedOver = memory.bytes() > 0;
        if (handedOver) lifetime.admitted().set(memory);
        return handedOver;
    }

    /** Leaves all queues, and releases the memory unless it was handed over. */
    void close() {
        enter(Step.DONE);
        if (!handedOver) memory.close();
    }

    /** Returns the time in the queues that the request has left. */
    long queuedNanos() {
        return loopNanos + memoryNanos;
    }

    /** Records a request that does not become a call. */
    void recordUnserved(boolean rejected) {
        connection.port.classifier.recordUnserved(flow(), queuedNanos(), rejected);
    }

    private void enter(Step next) {
        var previous = step;
        step = next;
        if (previous == Step.AWAITING_TURN) loopNanos += System.nanoTime() - stepSinceNanos;
        else if (previous.isQueued()) memoryNanos += System.nanoTime() - stepSinceNanos;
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
            case INCOMPLETE_AWAITING_MEMORY -> exchange.addWaitingBodies(change);
            case COLLECTING -> connection.uploadBytes += change * memory.bytes();
            case COMPLETE_AWAITING_MEMORY -> connection.addAwaitingMemory(change, sender);
            case AWAITING_TURN -> connection.addAwaitingTurn(change);
            case RECEIVING, DONE -> {}
        }
    }

    @Override
    public Flow flow() {
        return new Flow(route.priority(), sender.client(), sender.memory().connection());
    }

    @Override
    public long remainingNanos() {
        return timeoutNanos <= 0 ? Long.MAX_VALUE : timeoutNanos - (System.nanoTime() - sinceNanos);
    }

    @Override
    public boolean isAbandoned() {
        return step == Step.DONE;
    }
}
