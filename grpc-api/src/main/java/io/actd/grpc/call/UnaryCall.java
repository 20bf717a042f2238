package io.actd.grpc.call;

import com.google.protobuf.Message;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ResponseCallback;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.state.DeferredResponse;
import io.actd.persistence.state.ResponseReader;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.grpc.Context;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The context of a unary call. A service method either returns its own stage, or returns {@link #response} and
 * completes it through this object, for example by passing it to an actor as a {@link ResponseCallback}. The first
 * outcome wins, on any thread.
 *
 * <p>A deadline sets no timer: the member responds to everything within its request timeout (spec OP-61), and clients
 * enforce their own deadlines. This class only suppresses late responses. {@link #markBlocking} changes that.
 */
public final class UnaryCall implements ResponseCallback {
    static final Context.Key<UnaryCall> KEY = Context.key("call");

    /** The rest of a response that is too large for memory, and the action that frees its memory if it is not sent. */
    private record Attached(ResponseSource response, Runnable discard) {}

    private final CompletableFuture<Message> response = new CompletableFuture<>();
    private final RpcMethod.Unary<?> method;
    private final Caller caller;
    private final ResponseWriter writer;
    private final Auditor.@Nullable Entry audited;
    private final BlockingCalls blockingCalls;
    private final MemoryBudgets.Reservation requestMemory;
    private final CompletableFuture<GrpcStatus> completion = new CompletableFuture<>();
    private final long startNanos;
    /** Null if the call is not traced. */
    private final ApiMetrics.@Nullable Trace trace;

    private volatile @Nullable Attached attached;

    /** The error to send if there is no memory for the response. */
    private EtcdError outOfMemoryError = EtcdError.TOO_MANY_REQUESTS;

    /**
     * @param audited null if the call is not audited
     * @param requestMemory closed when the call no longer needs its request
     */
    UnaryCall(
            RpcMethod.Unary<?> method,
            Caller caller,
            ResponseWriter writer,
            BlockingCalls blockingCalls,
            Auditor.@Nullable Entry audited,
            MemoryBudgets.Reservation requestMemory) {
        this.requestMemory = requestMemory;
        this.audited = audited;
        this.method = method;
        this.caller = caller;
        this.writer = writer;
        this.blockingCalls = blockingCalls;
        this.startNanos = method.counters().recordStarted();
        this.trace = method.counters().trace(caller.traceParent());
    }

    /** The call whose service method is running on this thread. */
    public static UnaryCall current() {
        return Objects.requireNonNull(KEY.get(), "not within a unary method");
    }

    /**
     * Returns the stage that {@link #ok}, {@link #reject} and {@link #fail} complete. A streamed response has no
     * key-values here.
     */
    @SuppressWarnings("unchecked") // the actors respond with the type that belongs to the request
    public <R extends Message> CompletionStage<R> response() {
        return (CompletionStage<R>) response;
    }

    /** Returns the client and its request metadata. */
    public Caller caller() {
        return caller;
    }

    /**
     * Declares that the call may wait indefinitely. From now on it fails if its client goes away, or as
     * {@link BlockingCalls} describes; {@code onFailure} then runs.
     */
    public void markBlocking(Runnable onFailure) {
        requestMemory.close(); // the service limits such calls itself
        completion.thenAccept(status -> {
            if (!status.equals(GrpcStatus.OK)) onFailure.run();
        });
        writer.whenAbandoned(() -> abort(GrpcStatus.CONTEXT_CANCELED));
        blockingCalls.register(this, completion);
    }

    /** Links the trace of this call to the proposal with this request id. */
    public void onProposed(long requestId) {
        if (trace != null) trace.onProposed(requestId);
    }

    @Override
    public void complete(Outcome outcome) {
        switch (outcome) {
            case Outcome.Success ok -> ok(ok.response());
            case Outcome.Failure rejected -> fail(new RpcException(GrpcStatus.of(rejected)));
        }
    }

    /**
     * Returns the callback for a write. Its response is read from the store on {@code encoding} if it is small,
     * otherwise while it is sent. If that fails, the client receives {@link EtcdError#RESPONSE_DROPPED}, because any
     * other error would imply that the write was not applied.
     */
    public ResponseCallback writeCallback(ReadApi member, Executor encoding) {
        outOfMemoryError = EtcdError.RESPONSE_DROPPED;
        return new ResponseCallback() {
            @Override
            public void complete(Outcome outcome) {
                UnaryCall.this.complete(outcome);
            }

            @Override
            public Runnable prepare(DeferredResponse response) {
                if (response.isSmall()) {
                    // It needs no reservation, so that the unread responses of other clients cannot make it fail.
                    var reader = response.open(MemoryBudgets.unlimited());
                    return () -> encoding.execute(() -> sendWhole(reader));
                }
                try {
                    var reader = response.open(caller.memory(MemoryBudgets.Budget.REPLIES, member.memory()));
                    return () -> encoding.execute(() -> sendInParts(reader, member));
                } catch (RequestException noMemory) {
                    return () -> reject(EtcdError.RESPONSE_DROPPED);
                }
            }
        };
    }

    private void sendWhole(ResponseReader reader) {
        try (reader) {
            ok(reader.readAll());
        } catch (RuntimeException e) {
            fail(ResponseSource.dropped(e));
        }
    }

    private void sendInParts(ResponseReader reader, ReadApi member) {
        requestMemory.close();
        ok(
                reader.skeleton(),
                new ResponseSource(() -> reader, member.listExecutor(), true, method.counters()::recordSent),
                reader::close);
    }

    /** Completes the call with this response, unless it has already completed. */
    public void ok(Message message) {
        response.complete(message);
    }

    /**
     * Completes a read with a response that is streamed from the store.
     *
     * @param empty the default instance of the response type
     * @param open starts reading
     */
    public void ok(Message empty, Supplier<ResponseReader> open, ReadApi member) {
        var memory = requestMemory;
        // The request may wait long for its executor. Once the reader is open, it accounts for the request.
        Supplier<ResponseReader> opening = () -> {
            try (memory) {
                return open.get();
            }
        };
        ok(
                empty,
                new ResponseSource(opening, member.listExecutor(), false, method.counters()::recordSent),
                memory::close);
    }

    private void ok(Message head, ResponseSource streamed, Runnable discard) {
        IncrementalResponse.CLEANER.register(streamed, discard);
        attached = new Attached(streamed, discard);
        if (!response.complete(head)) discard.run();
    }

    /** Fails the call with this error, unless it has already completed. */
    public void reject(EtcdError error) {
        fail(new RpcException(error));
    }

    /** Fails with the status of an {@link RpcException}, or with an internal error if the failure is unexpected. */
    public void fail(Throwable failure) {
        response.completeExceptionally(failure);
    }

    /** Sends the outcome of the service method. */
    void finish(@Nullable Message message, @Nullable Throwable failure) {
        var large = attached;
        attached = null;
        if (large == null || message == null) requestMemory.close();
        if (message == null) {
            abort(RpcException.of(Objects.requireNonNull(failure)).status());
            return;
        }
        if (caller.isPastDeadline()) abort(EtcdError.DEADLINE_EXCEEDED);
        if (large == null) send(message);
        else if (writer.ok(large.response()))
            recordCompletion(GrpcStatus.OK, large.response().write() ? message : null);
        else large.discard().run();
    }

    private void send(Message message) {
        try {
            if (writer.ok(message)) {
                method.counters().recordSent(message.getSerializedSize());
                recordCompletion(GrpcStatus.OK, message);
            }
        } catch (BufferedResponse.BudgetExhaustedException e) {
            abort(outOfMemoryError);
        } catch (RuntimeException e) {
            abort(RpcException.of(e).status());
        }
    }

    /** Fails the call at once. The service may still be working on the request, so it keeps its memory. */
    public void abort(EtcdError error) {
        abort(GrpcStatus.of(error));
    }

    private void abort(GrpcStatus status) {
        if (writer.fail(status)) recordCompletion(status, null);
    }

    private void recordCompletion(GrpcStatus status, @Nullable Message message) {
        method.counters().recordHandled(status.code(), startNanos);
        if (trace != null) trace.finish(status.code());
        if (audited != null) audited.complete(status, message);
        completion.complete(status);
    }
}
