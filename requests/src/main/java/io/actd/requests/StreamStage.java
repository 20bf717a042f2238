package io.actd.requests;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;

/** Makes a Pekko flow the transport of a streaming call, for callers that need its responses as a source. */
public final class StreamStage<Q> extends FlowStage<Q, ResponseBody> {
    private final Consumer<StreamTransport<Q>> serve;
    private final PushStage<ResponseBody> responses = new PushStage<>();

    private StreamStage(Consumer<StreamTransport<Q>> serve) {
        this.serve = serve;
    }

    /**
     * Returns the flow from the requests to the responses. It may be materialized once.
     *
     * @param serve starts to serve the transport when the flow runs
     */
    public static <Q> Flow<Q, ResponseBody, NotUsed> flow(Consumer<StreamTransport<Q>> serve) {
        var stage = new StreamStage<>(serve);
        return Flow.fromGraph(stage).via(stage.responses);
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends HandlerLogic {
        private final AsyncCallback<Runnable> inStage = createAsyncCallback(Runnable::run);
        private final CompletableFuture<Void> stopped = new CompletableFuture<>();
        private @Nullable CompletableFuture<Optional<Q>> demand;
        private @Nullable Throwable unreadable;

        @Override
        public void preStart() {
            serve.accept(new Transport(materializer()));
        }

        private void onDemand(CompletableFuture<Optional<Q>> next) {
            demand = next;
            if (unreadable != null) next.completeExceptionally(unreadable);
            else if (isClosed(in)) deliver(Optional.empty());
            else pull(in);
        }

        private void deliver(Optional<Q> request) {
            var waiting = demand;
            demand = null;
            if (waiting != null) waiting.complete(request);
        }

        @Override
        public void onPush() {
            deliver(Optional.of(grab(in)));
        }

        @Override
        public void onUpstreamFinish() {
            deliver(Optional.empty());
        }

        /** Leaves the failure to the handler's next read, so that the call ends with it and not as cancelled. */
        @Override
        public void onUpstreamFailure(Throwable failure) {
            unreadable = failure;
            if (demand != null) demand.completeExceptionally(failure);
        }

        @Override
        public void onPull() {}

        @Override
        public void postStop() {
            stopped.complete(null);
        }

        private final class Transport implements StreamTransport<Q> {
            private final Materializer materializer;

            Transport(Materializer materializer) {
                this.materializer = materializer;
            }

            @Override
            public CompletableFuture<Optional<Q>> read() {
                var next = new CompletableFuture<Optional<Q>>();
                inStage.invoke(() -> onDemand(next));
                return next;
            }

            @Override
            public CompletableFuture<Void> write(List<ResponseBody> batch) {
                return responses.offer(batch);
            }

            @Override
            public void close(@Nullable RpcException failure) {
                inStage.invoke(() -> {
                    if (failure == null) completeStage();
                    else failStage(failure);
                });
            }

            @Override
            public void onCancel(Runnable action) {
                stopped.thenRun(action);
            }

            @Override
            public Materializer materializer() {
                return materializer;
            }
        }
    }
}
