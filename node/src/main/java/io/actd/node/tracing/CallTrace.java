package io.actd.node.tracing;

import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestMetrics.Trace;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import java.time.Instant;

/**
 * The span of one call. If the call proposed a command, the span has one child per stage, in this order:
 * {@code proposed}, {@code persisted}, {@code committed}, {@code applied}, {@code responded}. A stage ends when its
 * event happens on this member. A quorum that excludes this member may commit a command before it is persisted here.
 */
final class CallTrace implements Trace {
    private final Tracing tracing;
    private final Span span;
    /**
     * The start of the call on both clocks: spans need wall-clock times, while durations come from
     * {@link System#nanoTime}.
     */
    private final Instant start;

    private final long startNanos = System.nanoTime();
    private long requestId;
    private long proposedNanos;
    private long persistedNanos;
    private long committedNanos;
    /** Written last and read first, so it publishes the other timestamps. */
    private volatile long appliedNanos;

    CallTrace(Tracing tracing, Span span, Instant start) {
        this.tracing = tracing;
        this.span = span;
        this.start = start;
    }

    @Override
    public void onProposed(long id) {
        requestId = id;
        proposedNanos = System.nanoTime();
        tracing.inFlight.put(id, this);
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
            long at = recordStage("proposed", startNanos, proposedNanos);
            at = recordStage("persisted", at, persistedNanos);
            at = recordStage("committed", at, committedNanos);
            at = recordStage("applied", at, appliedNanos);
            recordStage("responded", at, now);
        } else if (requestId != 0) {
            tracing.inFlight.remove(requestId);
        }
        span.setAttribute("rpc.system", "grpc");
        span.setAttribute("rpc.grpc.status_code", code);
        if (code != 0) span.setStatus(StatusCode.ERROR, GrpcStatus.NAMES.get(code));
        span.end(instant(now));
    }

    /** Records a child span and returns its end time. */
    private long recordStage(String name, long fromNanos, long toNanos) {
        long end = Math.max(fromNanos, toNanos);
        tracing.tracer
                .spanBuilder(name)
                .setParent(Context.root().with(span))
                .setStartTimestamp(instant(fromNanos))
                .startSpan()
                .end(instant(end));
        return end;
    }

    private Instant instant(long nanoTime) {
        return start.plusNanos(nanoTime - startNanos);
    }
}
