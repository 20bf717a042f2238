package io.actd.grpc.call;

import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.AttributeKey;

/**
 * A future response through which the connection notifies the call that the client has cancelled or disconnected.
 * Dependent stages share the notification. Thread-safe.
 */
public class PendingResponse<T> extends CompletableFuture<T> {
    /**
     * A request attribute that completes when the response has been sent or the client has gone. Other servers may not
     * provide it.
     */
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

    /** Signals that the client no longer waits. The response is still completed. */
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
