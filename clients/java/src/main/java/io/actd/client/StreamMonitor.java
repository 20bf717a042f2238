package io.actd.client;

import io.actd.client.ErrorClassifier.Action;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Tells a quiet stream from one whose member has stopped responding. gRPC's own ping needs up to 13 s for that.
 *
 * <p>When the stream has been quiet for a tick, or a call to its member is overdue, the monitor sends that member a
 * health check. The check needs no quorum, so the member of a slow cluster still responds to it. The stream should move
 * only if the check is still open when another member responds: to the hedge of that call, or to a health check that is
 * sent a tick later. A stream therefore stays if its member is the only one, or if the fault is at this end.
 *
 * <p>It counts ticks instead of time, so that a pause of this process does not count against the member. All fields
 * that are not volatile are confined to the timer's thread.
 */
final class StreamMonitor extends ClientStreamTracer.Factory {
    /** Is called on the timer's thread. */
    interface Listener {
        /** The member does not respond, but another one does. The monitor has stopped. */
        void onMemberFailed();

        /** No member responds. */
        void onSilent();

        /** The member responds again after {@link #onSilent}. */
        void onResponsive();
    }

    private static final Duration MIN_TICK = Duration.ofSeconds(1);
    private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(1);
    private static final int TICKS_UNTIL_OTHERS_ARE_ASKED = 2;
    private static final int TICKS_UNTIL_SILENT = 4;

    private final Endpoint endpoint;
    private final Endpoints endpoints;
    private final ScheduledExecutorService timer;
    private final Duration tick;
    private final Listener listener;

    /** The nanoTime at which the member has last sent data on the stream, or a response to a check. */
    private volatile long heardNanos = System.nanoTime();

    private volatile boolean stopped;
    private long tickedNanos = heardNanos;
    private int quietTicks;
    private boolean checking;
    private long checkSentNanos;
    /** Limits the checks that overdue calls cause to one in each tick. */
    private boolean checkedForCall;

    StreamMonitor(Endpoint endpoint, ActiveCalls calls, ScheduledExecutorService timer, Listener listener) {
        this.endpoint = endpoint;
        this.endpoints = calls.endpoints();
        this.timer = timer;
        var hedgeDelay = calls.settings().hedgeDelay();
        this.tick = hedgeDelay.compareTo(MIN_TICK) > 0 ? hedgeDelay : MIN_TICK;
        this.listener = listener;
    }

    /** Counts parts of messages too, because a large one can take many ticks on a narrow link. */
    @Override
    public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
            @Override
            public void inboundWireSize(long bytes) {
                heardNanos = System.nanoTime();
            }
        };
    }

    void start() {
        endpoint.setMonitor(this);
        schedule(this::onTick, tick);
    }

    void stop() {
        stopped = true;
    }

    /** A call has had no response from the member within its hedge delay. */
    void onCallOverdue() {
        execute(() -> {
            if (checkedForCall || checking) return;
            checkedForCall = true;
            check();
        });
    }

    /** Another member has responded to a call that was overdue at this one. */
    void onCallOvertaken() {
        execute(this::leaveIfCheckIsOpen);
    }

    private void onTick() {
        boolean wasSilent = quietTicks >= TICKS_UNTIL_SILENT;
        quietTicks = hasHeardSince(tickedNanos) ? 0 : quietTicks + 1;
        tickedNanos = System.nanoTime();
        checkedForCall = false;
        schedule(this::onTick, tick);
        if (quietTicks > 0 && !checking) check();
        if (quietTicks >= TICKS_UNTIL_OTHERS_ARE_ASKED) askOthers();
        if (quietTicks == TICKS_UNTIL_SILENT) listener.onSilent();
        if (quietTicks == 0 && wasSilent) listener.onResponsive();
    }

    private boolean hasHeardSince(long nanos) {
        return heardNanos - nanos > 0;
    }

    private void check() {
        checking = true;
        checkSentNanos = System.nanoTime();
        endpoint.checkHealth(CHECK_TIMEOUT).whenComplete((status, failure) -> {
            // A rejection is a response too.
            if (failure == null || ErrorClassifier.classify(Status.fromThrowable(failure)) != Action.OUTCOME_UNKNOWN) {
                heardNanos = System.nanoTime();
            }
            execute(() -> checking = false);
        });
    }

    private void askOthers() {
        long askedNanos = System.nanoTime();
        for (var other : endpoints.all()) {
            if (other == endpoint) continue;
            other.reconnectIfFailed();
            other.checkHealth(tick)
                    .thenRun(() -> execute(() -> {
                        if (!hasHeardSince(askedNanos)) leave();
                    }));
        }
    }

    private void leaveIfCheckIsOpen() {
        if (checking && !hasHeardSince(checkSentNanos)) leave();
    }

    private void leave() {
        stop();
        listener.onMemberFailed();
    }

    private void execute(Runnable work) {
        schedule(work, Duration.ZERO);
    }

    private void schedule(Runnable work, Duration delay) {
        if (stopped) return;
        Runnable unlessStopped = () -> {
            if (!stopped) work.run();
        };
        try {
            timer.schedule(unlessStopped, delay.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            stop(); // the client is closed
        }
    }
}
