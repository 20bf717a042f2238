package io.actd.api.call;

import com.google.protobuf.Message;
import io.actd.api.metrics.ApiMetrics;
import io.actd.door.Reads;
import io.actd.door.Reply;
import io.actd.environment.Memory;
import io.actd.protocol.Outcome;
import io.actd.protocol.Refusal;
import io.actd.protocol.RequestException;
import io.actd.state.DeferredResponse;
import io.actd.state.ResponseReader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A unary call waiting for its answer. The first answer counts, on any thread.
 *
 * <p>A deadline sets no timer: the member answers everything within T (spec OP-61), and clients watch their own deadlines. This
 * class only suppresses answers that come too late. {@link #mayWait} changes that.
 */
public final class Call implements Reply {
    private final Method.Unary<?> method;
    private final Caller caller;
    private final Answer answer;
    private final Audit.@Nullable Entry audited;
    private final LongCalls longCalls;
    private final Memory.Reservation requestMemory;
    private final CompletableFuture<GrpcStatus> ended = new CompletableFuture<>();
    private final long mark;
    /** Null if the call is not traced. */
    private final ApiMetrics.@Nullable Trace trace;

    /** The refusal to send if there is no memory for the answer. */
    private Refusal noRoom = Refusal.TOO_MANY_REQUESTS;

    /**
     * @param audited null if the call is not written down
     * @param requestMemory closed when the call no longer needs its request
     */
    Call(
            Method.Unary<?> method,
            Caller caller,
            Answer answer,
            LongCalls longCalls,
            Audit.@Nullable Entry audited,
            Memory.Reservation requestMemory) {
        this.requestMemory = requestMemory;
        this.audited = audited;
        this.method = method;
        this.caller = caller;
        this.answer = answer;
        this.longCalls = longCalls;
        this.mark = method.counters().started();
        this.trace = method.counters().trace(caller.traceParent());
    }

    public Caller caller() {
        return caller;
    }

    /** The answer may take any time. From now on the call fails if its client leaves, or as {@link LongCalls} says. */
    public void mayWait(Runnable onFailure) {
        requestMemory.close(); // the service limits such calls itself
        ended.thenAccept(status -> {
            if (!status.equals(GrpcStatus.OK)) onFailure.run();
        });
        answer.whenAbandoned(() -> fail(GrpcStatus.CLIENT_LEFT));
        longCalls.watch(this, ended);
    }

    /** The call has proposed a command with this request id. */
    public void proposed(long requestId) {
        if (trace != null) trace.proposed(requestId);
    }

    @Override
    public void done(Outcome outcome) {
        switch (outcome) {
            case Outcome.Ok ok -> ok(ok.response());
            case Outcome.Refused refused -> refuse(refused.refusal());
        }
    }

    /**
     * Returns the reply for a write. Its response is read from the store on {@code encoding} if it is small, else while it is sent.
     * If that fails, the client receives {@link Refusal#RESPONSE_DROPPED}: any other error would deny that the write was applied.
     */
    public Reply writeReply(Reads member, Executor encoding) {
        noRoom = Refusal.RESPONSE_DROPPED;
        return new Reply() {
            @Override
            public void done(Outcome outcome) {
                Call.this.done(outcome);
            }

            @Override
            public Runnable prepare(DeferredResponse response) {
                if (response.isSmall()) {
                    // It needs no reservation, so that the unread responses of other clients cannot make it fail.
                    var reader = response.open(Memory.unlimited());
                    return () -> encoding.execute(() -> sendWhole(reader));
                }
                try {
                    var reader = response.open(member.memory().of(Memory.Holder.REPLIES));
                    return () -> encoding.execute(() -> sendInParts(reader, member));
                } catch (RequestException noMemory) {
                    return () -> refuse(Refusal.RESPONSE_DROPPED);
                }
            }
        };
    }

    private void sendWhole(ResponseReader reader) {
        try (reader) {
            ok(reader.readAll());
        } catch (RuntimeException e) {
            broken(StreamedResponse.dropped(e));
        }
    }

    private void sendInParts(ResponseReader reader, Reads member) {
        requestMemory.close();
        var response = new StreamedResponse(() -> reader, member.listExecutor(), true);
        LongAnswer.FORGOTTEN.register(response, reader::close);
        if (!ok(response, reader.skeleton())) reader.close();
    }

    public void ok(Message response) {
        requestMemory.close();
        if (caller.stoppedWaiting()) {
            refuse(Refusal.DEADLINE_EXCEEDED);
            return;
        }
        try {
            if (answer.ok(response)) {
                method.counters().sent(response.getSerializedSize());
                ended(GrpcStatus.OK, response);
            }
        } catch (WaitingAnswer.NoRoom e) {
            refuse(noRoom);
        } catch (RuntimeException e) {
            broken(e);
        }
    }

    /** Answers a read with a response that is read from the store while it is sent; {@code open} begins to read. */
    public void ok(Supplier<ResponseReader> open, Reads member) {
        var memory = requestMemory;
        // The request may wait long for its executor. Once it is open, the reader accounts for it.
        var response = new StreamedResponse(
                () -> {
                    try (memory) {
                        return open.get();
                    }
                },
                member.listExecutor(),
                false);
        LongAnswer.FORGOTTEN.register(response, memory::close);
        if (!ok(response, null)) memory.close();
    }

    /** False if the response will not be sent. */
    private boolean ok(StreamedResponse response, @Nullable Message skeleton) {
        if (caller.stoppedWaiting()) refuse(Refusal.DEADLINE_EXCEEDED);
        if (!answer.ok(response)) return false;
        ended(GrpcStatus.OK, skeleton);
        return true;
    }

    public void refuse(Refusal refusal) {
        fail(GrpcStatus.of(refusal));
    }

    public void fail(GrpcStatus status) {
        requestMemory.close();
        if (answer.failed(status)) ended(status, null);
    }

    /** Answers that the deadline has passed. The request is still being served, so it keeps its memory. */
    public void expire() {
        var status = GrpcStatus.of(Refusal.DEADLINE_EXCEEDED);
        if (answer.failed(status)) ended(status, null);
    }

    private void ended(GrpcStatus status, @Nullable Message response) {
        method.counters().handled(status.code(), mark);
        if (trace != null) trace.ended(status.code());
        if (audited != null) audited.ended(status, response);
        ended.complete(status);
    }

    /** Answers with the status of an {@link RpcFailure}, or with an internal error if the failure is unexpected. */
    public void broken(Throwable failure) {
        fail(RpcFailure.of(failure).status());
    }
}
