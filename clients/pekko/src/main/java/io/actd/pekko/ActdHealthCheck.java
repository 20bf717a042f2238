package io.actd.pekko;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.LoggingAdapter;

/**
 * A readiness check for Pekko Management that passes while this node can read from the store:
 *
 * <pre>{@code
 * pekko.management.health-checks.readiness-checks.actd = "io.actd.pekko.ActdHealthCheck"
 * }</pre>
 *
 * <p>The check is a linearizable read under {@code actd.prefix}. It therefore fails if no member is reachable, the
 * store has no quorum, or access is denied. During an outage of the store it fails on all nodes, so do not use it for
 * liveness. It also fails while the node {@linkplain ActdStore#shutDownOnRestore shuts down after a restore}.
 */
public final class ActdHealthCheck implements Supplier<CompletionStage<Boolean>> {
    private final ActdStore store;
    private final LoggingAdapter log;

    /** Concurrent checks share a read, because it can outlast Pekko's {@code check-timeout}. Guarded by this. */
    private CompletableFuture<Boolean> read = CompletableFuture.completedFuture(false);

    /** Called by Pekko Management. */
    public ActdHealthCheck(ActorSystem system) {
        this.store = ActdStore.get(system);
        this.log = Logging.getLogger(system, ActdHealthCheck.class);
    }

    /** Completes with true if the store has responded. Otherwise it logs the reason, and completes with false. */
    @Override
    public synchronized CompletionStage<Boolean> get() {
        if (read.isDone()) {
            read = store.store()
                    .async()
                    .get(store.prefix() + "health")
                    .thenRun(store::checkNotRestored)
                    .handle((value, failure) -> {
                        if (failure != null) log.warning("cannot read from the store: {}", failure.getMessage());
                        return failure == null;
                    })
                    .toCompletableFuture();
        }
        return read.minimalCompletionStage();
    }
}
