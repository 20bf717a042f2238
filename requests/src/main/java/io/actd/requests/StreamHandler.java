package io.actd.requests;

import com.google.common.util.concurrent.MoreExecutors;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves one streaming call, directly on its {@link StreamTransport}.
 *
 * <p>The callbacks and all other steps run one at a time, on the event loop of the connection if there is one. They
 * must not block. A step that throws fails the stream, and no step runs after {@link #onStop}.
 */
public abstract class StreamHandler<Q> {
    protected final Call call;
    protected final StreamTransport<Q> transport;

    private final Executor steps;
    private boolean reading;
    private boolean halfClosed;
    private boolean stopped;

    protected StreamHandler(Call call, StreamTransport<Q> transport) {
        this.call = call;
        this.transport = transport;
        var loop = call.caller().origin().eventLoop();
        this.steps = MoreExecutors.newSequentialExecutor(
                loop != null ? loop::run : call.processor().system().executionContext());
    }

    /** Begins to serve. Call it once, on any thread. */
    public final void start() {
        execute(this::onStart);
        transport.onCancel(() -> execute(this::stop));
    }

    /** Runs first. */
    protected abstract void onStart();

    /** Receives the result of {@link #readNext}. */
    protected abstract void onRequest(Q request);

    /** Reports that the client sends no further request. */
    protected abstract void onHalfClose();

    /** Runs last, however the stream has ended. */
    protected abstract void onStop();

    /** Runs a step after those that wait already. Any thread may call this. */
    protected final void execute(Runnable step) {
        steps.execute(() -> {
            try {
                if (!stopped) step.run();
            } catch (RuntimeException | StackOverflowError e) {
                end(e);
            }
        });
    }

    /** Runs a step with the value of a stage. If the stage fails, so does the stream. Any thread may call this. */
    protected final <T> void after(CompletionStage<T> stage, Consumer<T> step) {
        Stages.onOutcome(
                stage,
                (value, failure) -> execute(() -> {
                    if (failure == null) step.accept(value);
                    else end(failure);
                }));
    }

    /** Asks for one request, unless one is asked for already or the client has half-closed the stream. */
    protected final void readNext() {
        if (reading || halfClosed || stopped) return;
        reading = true;
        after(transport.read(), request -> {
            reading = false;
            halfClosed = request.isEmpty();
            request.ifPresentOrElse(this::onRequest, this::onHalfClose);
        });
    }

    protected final boolean isHalfClosed() {
        return halfClosed;
    }

    /**
     * Ends the stream.
     *
     * @param failure null if the call has succeeded, and its last write has completed
     */
    protected final void end(@Nullable Throwable failure) {
        if (stopped) return;
        stop();
        transport.close(failure == null ? null : RpcException.of(failure));
    }

    private void stop() {
        stopped = true;
        onStop();
    }
}
