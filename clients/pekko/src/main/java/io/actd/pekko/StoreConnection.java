package io.actd.pekko;

import io.actd.client.Settings;
import io.actd.client.Store;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.event.Logging;

/**
 * One client, and whether its responses have shown a restore. Each {@link ActdStore} with the same endpoints and
 * credentials uses it. The client is closed when the actor system terminates.
 */
final class StoreConnection {
    /**
     * Short, so that a second endpoint is tried soon: with a late response, the larger side of a split could lose
     * against the smaller.
     */
    private static final Duration HEDGE_DELAY = Duration.ofMillis(300);

    private final ActorSystem system;
    private final String path;
    private final Store client;
    private final AtomicBoolean restored = new AtomicBoolean();
    private volatile boolean shutsDownOnRestore;

    StoreConnection(ExtendedActorSystem system, ActdSettings settings) {
        this.system = system;
        this.path = settings.clientPath();
        var clientSettings = clientSettings(system, settings).withInterceptor(new RestoreDetector(this::onRestore));
        // The client is the first to parse the contents of the files.
        this.client = ActdSettings.read(path, "tls", ActdSettings.TLS_EXAMPLE, tls -> Store.connect(clientSettings));
        system.registerOnTermination(client::close);
    }

    private static Settings clientSettings(ExtendedActorSystem system, ActdSettings settings) {
        var client = settings.client().withTimeout(settings.calls().timeout()).withHedgeDelay(HEDGE_DELAY);
        for (var interceptor : Interceptors.create(system, settings)) client = client.withInterceptor(interceptor);
        for (var interceptor : ActdSetup.of(system).interceptors()) client = client.withInterceptor(interceptor);
        return client;
    }

    Store client() {
        return client;
    }

    void shutDownOnRestore() {
        shutsDownOnRestore = true;
    }

    boolean isRestored() {
        return restored.get();
    }

    private void onRestore(String evidence) {
        if (!shutsDownOnRestore || restored.getAndSet(true)) return;
        Logging.getLogger(system, ActdStore.class)
                .error(
                        "shutting down: the store was restored from a backup or recreated"
                                + " ({}), so entities may have state that it has lost; it is configured under {}",
                        evidence,
                        path);
        system.dispatcher().execute(() -> CoordinatedShutdown.get(system).run(new ActdStore.StoreRestored()));
    }
}
