package io.actd.requests;

import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports one call of a client to the member's metrics, to its trace, and to the {@link CallListener}s. Thread-safe.
 */
public final class Observers {
    /** For the calls that the member makes itself. */
    static final Observers NONE = new Observers(null, RequestMetrics.Rpc.NONE, null);

    private static final Logger log = LoggerFactory.getLogger(Observers.class);

    private final @Nullable RpcMethod<?> method;
    private final RequestMetrics.Rpc counters;
    private final RequestMetrics.@Nullable Trace trace;
    private final long startNanos;

    /** Guarded by this. */
    private boolean begun;

    private volatile List<CallListener.Observer> all = List.of();

    private Observers(
            @Nullable RpcMethod<?> method, RequestMetrics.Rpc counters, RequestMetrics.@Nullable Trace trace) {
        this.method = method;
        this.counters = counters;
        this.trace = trace;
        this.startNanos = counters.recordStarted();
    }

    /** Starts the metrics of a call. The listeners see it later, when its user is known. */
    static Observers start(RequestProcessor processor, RpcMethod<?> method, Message request, Caller caller) {
        var counters = processor.counters(method.descriptor());
        boolean stream = method.descriptor().isServerStreaming();
        processor.metrics().recordClientRequest(stream, caller.apiVersion());
        if (!stream) counters.recordReceived(request.getSerializedSize());
        return new Observers(method, counters, stream ? null : counters.trace(caller.traceParent()));
    }

    boolean isStream() {
        return method != null && method.descriptor().isServerStreaming();
    }

    /** Fails the call if a listener rejects it. Otherwise returns a stage for which the call must wait, or null. */
    @Nullable
    CompletionStage<?> admit(Call call) {
        if (method == null) return null;
        begin(method, call);
        CompletionStage<?> wait = null;
        try {
            for (var listener : call.processor().listeners) {
                if (!call.hasEnded()) wait = both(wait, listener.admit(method, call));
            }
            return wait;
        } catch (RpcException rejected) {
            call.fail(rejected);
            return null;
        }
    }

    /** Returns the first stage of a {@link CallListener#catchUp}, or null if there is none. */
    @Nullable
    CompletionStage<?> catchUp(Call call) {
        if (method == null) return null;
        for (var listener : call.processor().listeners) {
            var wait = listener.catchUp(method, call);
            if (wait != null) return wait;
        }
        return null;
    }

    /** Returns the first stage of a {@link CallListener#intercept}, or null if there is none. */
    @Nullable
    CompletionStage<Optional<Message>> intercept(Call call) {
        if (method == null) return null;
        for (var listener : call.processor().listeners) {
            var response = listener.intercept(method, call);
            if (response != null) return response;
        }
        return null;
    }

    /**
     * Shows the call to the listeners, once, and collects their observers. A listener that throws fails the call, but
     * only after all others have seen it.
     */
    private synchronized void begin(RpcMethod<?> called, Call call) {
        if (begun) return;
        begun = true;
        var listeners = call.processor().listeners;
        var observers = new ArrayList<CallListener.Observer>(listeners.size());
        RuntimeException failure = null;
        for (var listener : listeners) {
            try {
                var observer = listener.onBegin(called, call);
                if (observer != null) observers.add(observer);
            } catch (RuntimeException e) {
                failure = e;
            }
        }
        all = observers;
        if (failure != null) throw failure;
    }

    /** Reports a request of a stream. Returns a stage for which it must wait, or null. */
    @Nullable
    CompletionStage<?> onRequest(Message request) {
        counters.recordReceived(request.getSerializedSize());
        CompletionStage<?> wait = null;
        for (var observer : all) wait = both(wait, observer.onRequest(request));
        return wait;
    }

    void onProposed(long requestId) {
        if (trace != null) trace.onProposed(requestId);
    }

    void onResponse(ResponseBody response) {
        counters.recordSent(response.sizeBytes());
        for (var observer : all) observer.onResponse(response);
    }

    /**
     * Passes the number of watches to each {@link CallListener.Observer#onWatchCount}, which may reject a new watch.
     */
    public void onWatchCount(int watches) {
        for (var observer : all) observer.onWatchCount(watches);
    }

    /**
     * Reports the end of a call to the metrics and the observers. Never throws. If a listener has a bug, the client
     * still gets its response, and the other listeners still see it.
     */
    void end(Call call, GrpcStatus status, @Nullable ResponseBody unaryResponse) {
        if (method == null) return;
        try {
            counters.recordHandled(status.code(), startNanos);
            if (status.isRejection()) {
                call.processor().metrics().recordRejection(call.policy().priority());
            }
            if (trace != null) trace.finish(status.code());
            // A call that fails early has not been shown to the listeners yet.
            if (unaryResponse == null) begin(method, call);
            else counters.recordSent(unaryResponse.sizeBytes());
        } catch (RuntimeException | StackOverflowError e) {
            log.error("failed to record the end of a call", e);
        }
        for (var observer : all) {
            try {
                try {
                    if (unaryResponse != null) observer.onResponse(unaryResponse);
                } finally {
                    observer.onEnd(status);
                }
            } catch (RuntimeException | StackOverflowError e) {
                log.error("a listener failed to record the end of a call", e);
            }
        }
    }

    /** Returns a stage that waits for both. Null stands for a stage that is complete. */
    private static @Nullable CompletionStage<?> both(
            @Nullable CompletionStage<?> first, @Nullable CompletionStage<?> second) {
        if (first == null) return second;
        return second == null ? first : first.thenCompose(done -> second);
    }
}
