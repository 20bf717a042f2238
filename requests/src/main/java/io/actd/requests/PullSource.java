package io.actd.requests;

import com.google.common.base.Suppliers;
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
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * A source that reads one element from a cursor for each pull. Each read is a separate task, so many responses share an
 * executor. It can be materialized only once.
 *
 * <p>Pekko's {@code Source.unfoldResourceAsync} runs on the dispatcher for blocking I/O. That is an asynchronous
 * boundary, whose buffer reads 16 elements ahead, outside any memory budget.
 */
public final class PullSource {
    /** How long a client may read nothing, because the cursor holds memory and old records meanwhile. */
    static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

    /**
     * An open response.
     *
     * @param next returns the next element, or null after the last; may block
     * @param close runs on any thread when the stream has terminated; a read may still be running
     */
    public record Cursor<T>(Supplier<@Nullable T> next, Runnable close) {}

    private PullSource() {}

    /** Returns the source for a resource whose functions do not block. {@code read} completes empty at the end. */
    public static <R, T> Source<T, NotUsed> of(
            Supplier<CompletionStage<R>> open, Function<R, CompletionStage<Optional<T>>> read, Consumer<R> close) {
        Supplier<CompletionStage<R>> resource = Suppliers.memoize(open::get);
        return Source.<NotUsed, T>unfoldAsync(NotUsed.getInstance(), none -> resource.get()
                        .thenCompose(read)
                        .thenApply(next -> next.map(element -> Pair.create(none, element))))
                .mapError(CompletionException.class, Throwable::getCause)
                .watchTermination((none, terminated) -> {
                    var opened = resource.get();
                    // Without an executor, Pekko's stage would run the callback on the common pool.
                    terminated.whenCompleteAsync((done, failure) -> opened.thenAccept(close), Runnable::run);
                    return none;
                });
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
}
