package io.actd.grpc.call;

import io.actd.protocol.EtcdError;
import java.lang.ref.Cleaner;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * One answer that is read as fast as the client takes it. Each part is a task of its own: many such answers take
 * turns, and none keeps a thread.
 *
 * <p>Nothing is held before the HTTP layer takes the answer: it never does if the client has left meanwhile.
 */
public final class IncrementalResponse<T> {
    /** How long a client may take nothing before the rest of the answer is dropped, because unread parts take memory here. */
    static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Frees the memory of answers that the HTTP layer forgets when their connection ends. */
    static final Cleaner FORGOTTEN = Cleaner.create();

    /**
     * An open answer.
     *
     * @param next returns the next part, null at the end; may block
     * @param close frees what the answer holds; any thread
     */
    public record Parts<T>(Supplier<@Nullable T> next, Runnable close) {}

    private final Supplier<@Nullable T> next;
    private final Cleaner.Cleanable held;

    private IncrementalResponse(Parts<T> parts) {
        this.next = parts.next();
        this.held = FORGOTTEN.register(this, parts.close());
    }

    /** @param open begins to read; run on {@code reads}, as everything that blocks */
    public static <T> Source<T, NotUsed> of(Supplier<Parts<T>> open, Executor reads) {
        return Source.unfoldResourceAsync(
                        () -> CompletableFuture.supplyAsync(() -> new IncrementalResponse<>(open.get()), reads),
                        (IncrementalResponse<T> answer) -> CompletableFuture.supplyAsync(answer::next, reads),
                        IncrementalResponse::close)
                .backpressureTimeout(PATIENCE)
                .mapError(BackpressureTimeoutException.class, e -> new RpcException(EtcdError.DEADLINE_EXCEEDED));
    }

    private Optional<T> next() {
        return Optional.ofNullable(next.get());
    }

    private CompletionStage<Done> close() {
        held.clean();
        return CompletableFuture.completedFuture(Done.getInstance());
    }
}
