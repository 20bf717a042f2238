package io.actd.requests;

import io.actd.protocol.EtcdError;
import io.actd.statemachine.operation.Operation;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes a response that is read from the store, as fast as its client takes it. Each step is a separate task in the
 * client's turn, so many responses share a pool.
 */
public final class WriteLoop {
    /** Reads and writes the next part. It may block. Returns that write, or null after the last part. */
    public interface Step extends Supplier<@Nullable CompletableFuture<Void>> {}

    private final Call call;
    private final Executor reads;
    private final Step step;
    private final @Nullable Duration stallTimeout;
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    private WriteLoop(Call call, @Nullable Duration stallTimeout, Step step) {
        this.call = call;
        this.reads = call.executor(Operation.Work.CHUNK);
        this.stallTimeout = stallTimeout;
        this.step = step;
    }

    /**
     * Runs the steps, one at a time. The future completes after the last one, or fails with a step or its write.
     *
     * @param stallTimeout after which a pending write fails the future with DEADLINE_EXCEEDED; null for no limit
     */
    public static CompletableFuture<Void> run(Call call, @Nullable Duration stallTimeout, Step step) {
        var loop = new WriteLoop(call, stallTimeout, step);
        loop.scheduleStep();
        return loop.done;
    }

    private void scheduleStep() {
        if (done.isDone()) return;
        CompletableFuture.runAsync(this::runStep, reads).exceptionally(this::fail);
    }

    private void runStep() {
        var written = step.get();
        if (written == null) {
            done.complete(null);
            return;
        }
        if (stallTimeout != null && !written.isDone()) {
            var system = call.processor().system();
            Runnable expire = () -> fail(new RpcException(EtcdError.DEADLINE_EXCEEDED));
            var timer = system.scheduler().scheduleOnce(stallTimeout, expire, system.executionContext());
            written.whenComplete((ignored, failure) -> timer.cancel());
        }
        written.thenRun(this::scheduleStep).exceptionally(this::fail);
    }

    private @Nullable Void fail(Throwable failure) {
        done.completeExceptionally(failure);
        return null;
    }
}
