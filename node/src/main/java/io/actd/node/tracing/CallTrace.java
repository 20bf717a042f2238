package io.actd.node.tracing;

import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestMetrics.Trace;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import java.util.concurrent.TimeUnit;

/**
 * The span of one call. If the call proposed a command, the span has one child per stage, in this order:
 * {@code proposed}, {@code persisted}, {@code committed}, {@code applied}, {@code responded}. A stage ends when its
 * event happens on this member. A quorum that excludes this member may commit a command before it is persisted here.
 */
final class CallTrace implements Trace {
    private final Tracing tracing;
    private final Span span;
    private final Context context;
    private final SpanTimestamp times;
    private long requestId;
    private long proposedNanos;
    private long persistedNanos;
    private long committedNanos;
    /** Written last and read first, so it publishes the other timestamps. */
    private volatile long appliedNanos;

    CallTrace(Tracing tracing, Span span, Context context, SpanTimestamp times) {
        this.tracing = tracing;
        this.span = span;
        this.context = context;
        this.times = times;
    }

    @Override
    public void onProposed(long id) {
        requestId = id;
        proposedNanos = System.nanoTime();
        tracing.track(id, this);
    }

    void applied(long persistedAt, long committedAt, long now) {
        persistedNanos = persistedAt;
        committedNanos = committedAt;
        appliedNanos = now;
    }

    @Override
    public void finish(int code) {
        long now = System.nanoTime();
        if (appliedNanos != 0) {
            long at = recordStage("proposed", times.nanoTime(), proposedNanos);
            at = recordStage("persisted", at, persistedNanos);
            at = recordStage("committed", at, committedNanos);
            at = recordStage("applied", at, appliedNanos);
            recordStage("responded", at, now);
        } else if (requestId != 0) {
            tracing.untrack(requestId);
        }
        span.setAttribute("rpc.system", "grpc");
        span.setAttribute("rpc.grpc.status_code", code);
        if (code != 0) span.setStatus(StatusCode.ERROR, GrpcStatus.NAMES.get(code));
        span.end(times.epochNanos(now), TimeUnit.NANOSECONDS);
    }

    /** Records a child span and returns its end time. */
    private long recordStage(String name, long startNanos, long endNanos) {
        long end = Math.max(startNanos, endNanos);
        tracing.tracer()
                .spanBuilder(name)
                .setParent(context)
                .setStartTimestamp(times.epochNanos(startNanos), TimeUnit.NANOSECONDS)
                .startSpan()
                .end(times.epochNanos(end), TimeUnit.NANOSECONDS);
        return end;
    }
}
