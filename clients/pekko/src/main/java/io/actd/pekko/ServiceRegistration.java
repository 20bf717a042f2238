package io.actd.pekko;

import io.actd.client.OutcomeUnknownException;
import io.actd.client.StoreUnavailableException;
import io.actd.client.internal.Threads;
import io.actd.client.recipes.EphemeralKey;
import io.actd.client.recipes.ServiceRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;

/** Registers a service of this actor system as long as the system runs. */
public final class ServiceRegistration {
    private static final long RETRY_DELAY_NANOS = 300_000_000;

    private ServiceRegistration() {}

    /**
     * Registers {@code host:port} under a service's name. Completed when others can find the service. When the actor system shuts
     * down, the address is removed before the service stops.
     */
    public static CompletionStage<Done> of(ClassicActorSystemProvider system, String service, String host, int port) {
        var store = ActdStore.get(system);
        return CompletableFuture.supplyAsync(
                () -> {
                    var ephemeralKey = register(store, service, host + ":" + port);
                    CoordinatedShutdown.get(system)
                            .addTask(
                                    CoordinatedShutdown.PhaseBeforeServiceUnbind(),
                                    "actd " + service,
                                    () -> close(ephemeralKey));
                    return Done.getInstance();
                },
                Threads::execute);
    }

    /** Retries while the store is unreachable. */
    private static EphemeralKey register(ActdStore store, String service, String address) {
        while (true) {
            try {
                return new ServiceRegistry(store.store(), store.sessionTimeout()).register(service, address);
            } catch (StoreUnavailableException | OutcomeUnknownException e) {
                if (store.store().isClosed()) throw e;
                LockSupport.parkNanos(RETRY_DELAY_NANOS);
            }
        }
    }

    private static CompletionStage<Done> close(EphemeralKey ephemeralKey) {
        return CompletableFuture.runAsync(ephemeralKey::close, Threads::execute).thenApply(done -> Done.getInstance());
    }
}
