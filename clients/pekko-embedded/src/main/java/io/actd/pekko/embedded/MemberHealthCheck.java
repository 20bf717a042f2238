package io.actd.pekko.embedded;

import io.actd.pekko.ActdHealthCheck;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;

/**
 * A readiness check for Pekko Management. It passes while the node can read from the store, and its own member, if any,
 * has caught up and serves. A rolling update that waits for it keeps the quorum.
 */
public final class MemberHealthCheck implements Supplier<CompletionStage<Boolean>> {
    private final ActorSystem system;
    private final Supplier<CompletionStage<Boolean>> storeCheck;

    /** Called by Pekko Management. */
    public MemberHealthCheck(ActorSystem system) {
        this.system = system;
        boolean isOff = new EmbeddedSettings(system.settings().config()).mode() == EmbeddedSettings.Mode.OFF;
        this.storeCheck = isOff ? () -> CompletableFuture.completedFuture(true) : new ActdHealthCheck(system);
    }

    @Override
    public CompletionStage<Boolean> get() {
        return EmbeddedStore.isReady(system) ? storeCheck.get() : CompletableFuture.completedFuture(false);
    }
}
