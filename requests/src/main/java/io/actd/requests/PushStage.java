package io.actd.requests;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;

/**
 * Lets code that writes to a connection feed a Pekko stream instead. The stage emits what is {@link #offer offered} to
 * it, and passes on the elements, the end and the failure of its upstream. It may be materialized once.
 *
 * <p>Pekko's {@code Source.queue} confirms an element as soon as it has emitted it. This stage confirms at the next
 * pull, because until then the element takes memory downstream.
 */
final class PushStage<T> extends FlowStage<T, T> {
    private record Batch<T>(Queue<T> elements, CompletableFuture<Void> consumed) {}

    private final Queue<Batch<T>> batches = new ConcurrentLinkedQueue<>();
    private volatile @Nullable AsyncCallback<Batch<T>> onOffered;
    private volatile boolean stopped;

    /**
     * Emits the elements. The future completes when they are consumed, or fails if the stream has ended. Thread-safe.
     */
    public CompletableFuture<Void> offer(List<T> elements) {
        var batch = new Batch<>(new ArrayDeque<>(elements), new CompletableFuture<Void>());
        batches.add(batch);
        var callback = onOffered;
        if (stopped) dropBatches();
        else if (callback != null) callback.invoke(batch);
        return batch.consumed;
    }

    private void dropBatches() {
        for (var batch = batches.poll(); batch != null; batch = batches.poll()) {
            batch.consumed.completeExceptionally(new RpcException(GrpcStatus.CONTEXT_CANCELED));
        }
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends HandlerLogic {
        @Override
        public void onPush() {
            batches.add(new Batch<>(new ArrayDeque<>(List.of(grab(in))), new CompletableFuture<>()));
            emitNext();
        }

        @Override
        public void onPull() {
            emitNext();
        }

        @Override
        public void onUpstreamFinish() {
            if (batches.isEmpty()) completeStage();
        }

        @Override
        public void preStart() {
            onOffered = createAsyncCallback(batch -> emitNext());
        }

        private void emitNext() {
            while (isAvailable(out)) {
                var batch = batches.peek();
                if (batch == null) {
                    if (isClosed(in)) completeStage();
                    else if (!hasBeenPulled(in)) pull(in);
                    return;
                }
                if (batch.elements.isEmpty()) batches.remove().consumed.complete(null);
                else push(out, batch.elements.remove());
            }
        }

        @Override
        public void postStop() {
            stopped = true;
            dropBatches();
        }
    }
}
