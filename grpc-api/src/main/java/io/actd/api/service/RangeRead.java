package io.actd.api.service;

import io.actd.api.auth.Access;
import io.actd.api.call.Call;
import io.actd.api.metrics.ApiMetrics;
import io.actd.door.ReadTask;
import io.actd.door.Reads;
import io.actd.environment.Memory;
import io.actd.protocol.Outcome;
import io.actd.protocol.Refusal;
import io.actd.protocol.api.RangeRequest;
import io.actd.state.AuthChecks;
import io.actd.state.LongRange;
import io.actd.state.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * A Range on its way to its answer. A small Range is answered on the thread that releases the read. A long one goes on on a
 * thread that may block; if its pairs come in the order of their keys, it is sent while it is read.
 */
record RangeRead(Reads member, Access access, RangeRequest request, Call call, ApiMetrics metrics)
        implements ReadTask, Runnable {
    @Override
    public void run() {
        if (member.state().isLong(request)) member.blockingExecutor().execute(this::runLong);
        else runWhole();
    }

    private void runWhole() {
        new StateRead(
                        call,
                        () -> access.read(call.caller(), this::allowed, () -> member.state()
                                .range(request)),
                        metrics::ranged)
                .run();
    }

    private void runLong() {
        var state = member.state();
        var refusal = state.store().refusalAt(request.getRevision());
        if (refusal != null || request.getCountOnly()) runWhole();
        else if (access.refuses(call, this::allowed)) return;
        else if (StateMachine.comesInParts(request)) call.ok(this::open, member);
        else sort(state);
    }

    private @Nullable Refusal allowed(AuthChecks checks) {
        return checks.read(request);
    }

    private void sort(StateMachine state) {
        long begun = System.nanoTime();
        state.sortedRange(request, member.memory().of(Memory.Holder.REPLIES), outcome -> {
            metrics.ranged(outcome instanceof Outcome.Ok, System.nanoTime() - begun);
            call.done(outcome);
        });
    }

    /** Only this is timed: the rest takes as long as the client does. */
    private LongRange open() {
        long begun = System.nanoTime();
        var range = member.state().longRange(request);
        metrics.ranged(range.refusal() == null, System.nanoTime() - begun);
        return range;
    }

    @Override
    public void refused(Refusal refusal) {
        call.refuse(refusal);
    }
}
