package io.actd.pekko.embedded;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;

/**
 * A readiness check for Pekko Management. It passes when the node has reached the store, and its own member, if any,
 * has caught up and serves. A rolling update that waits for it keeps the quorum.
 */
public final class MemberHealthCheck implements Supplier<CompletionStage<Boolean>> {
    private final ActorSystem system;

    /** Called by Pekko Management. */
    public MemberHealthCheck(ActorSystem system) {
        this.system = system;
    }

    @Override
    public CompletionStage<Boolean> get() {
        return CompletableFuture.completedFuture(EmbeddedStore.isReady(system));
    }
}
