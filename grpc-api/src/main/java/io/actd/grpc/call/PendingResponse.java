package io.actd.grpc.call;

import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.AttributeKey;

/**
 * A response that is not ready yet. Through it, the connection tells the call that the client has left. The stages that depend on it
 * pass that on. Thread-safe.
 */
public class PendingResponse<T> extends CompletableFuture<T> {
    /** A request attribute: completed when the response has been sent or the client has left. Other servers may not provide it. */
    public static final AttributeKey<Closed> CLOSED = AttributeKey.create("closed", Closed.class);

    /** The value of {@link #CLOSED}. */
    public static final class Closed extends CompletableFuture<Done> {}

    private final CompletableFuture<Done> abandoned;

    protected PendingResponse() {
        this(new CompletableFuture<>());
    }

    private PendingResponse(CompletableFuture<Done> abandoned) {
        this.abandoned = abandoned;
    }

    /** The client no longer waits. The response is completed all the same. */
    public void abandon() {
        abandoned.complete(Done.getInstance());
    }

    /** As {@link ResponseWriter#whenAbandoned}. */
    public void whenAbandoned(Runnable action) {
        abandoned.thenRun(action);
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new PendingResponse<>(abandoned);
    }
}
