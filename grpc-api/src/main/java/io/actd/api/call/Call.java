package io.actd.api.call;

import com.google.protobuf.Message;
import io.actd.api.metrics.ApiMetrics;
import io.actd.door.Reads;
import io.actd.door.Reply;
import io.actd.protocol.Outcome;
import io.actd.protocol.Refusal;
import io.actd.state.LongRange;
import java.util.concurrent.CompletableFuture;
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
    private final CompletableFuture<GrpcStatus> ended = new CompletableFuture<>();
    private final long mark;
    /** Null if the call is not traced. */
    private final ApiMetrics.@Nullable Trace trace;

    /** The refusal to send if there is no memory for the answer. */
    private Refusal noRoom = Refusal.TOO_MANY_REQUESTS;

    /** @param audited null if the call is not written down */
    Call(Method.Unary<?> method, Caller caller, Answer answer, LongCalls longCalls, Audit.@Nullable Entry audited) {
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

    /** As {@link #done}, for a command: {@link Refusal#TOO_MANY_REQUESTS} would deny that it was carried out. */
    public void carriedOut(Outcome outcome) {
        noRoom = Refusal.TIMEOUT;
        done(outcome);
    }

    public void ok(Message response) {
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

    /** Answers with a range that is read while it is sent; {@code open} begins to read. */
    public void ok(Supplier<LongRange> open, Reads member) {
        if (caller.stoppedWaiting()) refuse(Refusal.DEADLINE_EXCEEDED);
        else if (answer.ok(open, member.listExecutor())) {
            ended(GrpcStatus.OK, null);
        }
    }

    public void refuse(Refusal refusal) {
        fail(GrpcStatus.of(refusal));
    }

    public void fail(GrpcStatus status) {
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
