package io.actd.grpc.call;

import io.actd.protocol.EtcdError;
import java.lang.ref.Cleaner;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * A response that is produced part by part, as fast as the client reads it. Each part is a separate task, so many
 * responses share the executor and none occupies a thread.
 *
 * <p>No resources are acquired before the HTTP layer materializes the source, which it never does if the client has
 * already disconnected.
 */
public final class IncrementalResponse<T> {
    /**
     * How long a client may read nothing before the rest of the response is dropped, because unread parts use memory.
     */
    static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

    /** Frees the memory of responses that the HTTP layer abandons when their connection closes. */
    static final Cleaner CLEANER = Cleaner.create();

    /**
     * An open response.
     *
     * @param next returns the next part, or null after the last; may block
     * @param close releases the resources of the response; called on any thread
     */
    public record PartReader<T>(Supplier<@Nullable T> next, Runnable close) {}

    private final Supplier<@Nullable T> next;
    private final Cleaner.Cleanable cleanable;

    private IncrementalResponse(PartReader<T> parts) {
        this.next = parts.next();
        this.cleanable = CLEANER.register(this, parts.close());
    }

    /**
     * Returns a source of the parts. It fails with DEADLINE_EXCEEDED if the client reads nothing for a minute.
     *
     * @param open starts reading; like every blocking step, it runs on {@code reads}
     */
    public static <T> Source<T, NotUsed> of(Supplier<PartReader<T>> open, Executor reads) {
        return PullSource.<IncrementalResponse<T>, T>of(
                        () -> CompletableFuture.supplyAsync(() -> new IncrementalResponse<>(open.get()), reads),
                        response -> CompletableFuture.supplyAsync(response::next, reads),
                        response -> response.cleanable.clean())
                .backpressureTimeout(STALL_TIMEOUT)
                .mapError(BackpressureTimeoutException.class, e -> new RpcException(EtcdError.DEADLINE_EXCEEDED));
    }

    private Optional<T> next() {
        return Optional.ofNullable(next.get());
    }
}
