package io.actd.requests;

import io.actd.protocol.EtcdError;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.OutHandler;
import org.jspecify.annotations.Nullable;

/**
 * A source that reads one element from a cursor for each pull. Each read is a separate task, so many responses share an
 * executor.
 *
 * <p>Pekko's {@code Source.unfoldResourceAsync} runs on the dispatcher for blocking I/O. That is an asynchronous
 * boundary, whose buffer reads 16 elements ahead, outside any memory budget.
 */
public final class PullSource<R, T> extends GraphStage<SourceShape<T>> {
    /** How long a client may read nothing, because the cursor holds memory and old records meanwhile. */
    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

    /**
     * An open response.
     *
     * @param next returns the next element, or null after the last; may block
     * @param close runs on any thread when the stream has terminated; a read may still be running
     */
    public record Cursor<T>(Supplier<@Nullable T> next, Runnable close) {}

    private final Outlet<T> out = Outlet.create("PullSource.out");
    private final SourceShape<T> shape = SourceShape.of(out);
    private final Supplier<CompletionStage<R>> open;
    private final Function<R, CompletionStage<Optional<T>>> read;
    private final Consumer<R> close;

    private PullSource(
            Supplier<CompletionStage<R>> open, Function<R, CompletionStage<Optional<T>>> read, Consumer<R> close) {
        this.open = open;
        this.read = read;
        this.close = close;
    }

    /** Returns the source for a resource whose functions do not block. {@code read} completes empty at the end. */
    public static <R, T> Source<T, NotUsed> of(
            Supplier<CompletionStage<R>> open, Function<R, CompletionStage<Optional<T>>> read, Consumer<R> close) {
        return Source.fromGraph(new PullSource<>(open, read, close));
    }

    /**
     * Returns the source for a cursor. It fails with DEADLINE_EXCEEDED if nothing is pulled for a minute.
     *
     * @param open runs when the source is materialized, and must not block
     */
    public static <T> Source<T, NotUsed> of(Supplier<CompletionStage<Cursor<T>>> open, Executor reads) {
        return PullSource.<Cursor<T>, T>of(
                        open,
                        cursor -> CompletableFuture.supplyAsync(() -> Optional.ofNullable(cursor.next.get()), reads),
                        cursor -> cursor.close.run())
                .backpressureTimeout(STALL_TIMEOUT)
                .mapError(BackpressureTimeoutException.class, e -> new RpcException(EtcdError.DEADLINE_EXCEEDED));
    }

    @Override
    public SourceShape<T> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic(open.get());
    }

    private final class Logic extends GraphStageLogic implements OutHandler {
        private final CompletionStage<R> resource;
        private final AsyncCallback<Optional<T>> onRead =
                createAsyncCallback(next -> next.ifPresentOrElse(element -> push(out, element), this::completeStage));
        private final AsyncCallback<Throwable> onFailed = createAsyncCallback(
                failure -> failStage(failure instanceof CompletionException ? failure.getCause() : failure));

        Logic(CompletionStage<R> resource) {
            super(shape);
            this.resource = resource;
            setHandler(out, this);
        }

        @Override
        public void onPull() {
            resource.thenCompose(read).whenComplete((next, failure) -> {
                if (failure == null) onRead.invoke(next);
                else onFailed.invoke(failure);
            });
        }

        @Override
        public void postStop() {
            resource.thenAccept(close);
        }
    }
}
