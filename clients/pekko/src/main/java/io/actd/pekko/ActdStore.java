package io.actd.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.recipes.ServiceRegistry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionIdProvider;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.LoggingAdapter;
import org.jspecify.annotations.Nullable;

/**
 * The Pekko extension that holds an actor system's client, configured under {@code actd}, and the session that all its
 * leases share. Both are closed when the actor system terminates.
 *
 * <p>A persistence plugin with its own endpoints or prefix has another instance, which {@link #forPlugin} returns.
 */
public final class ActdStore implements Extension {
    private static final Duration RESTORE_CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final int CONCURRENT_ACQUISITIONS = 16;
    private static final Id ID = new Id();

    /** The reason for a shutdown after a restore. {@code reference.conf} gives it an exit status. */
    record StoreRestored() implements CoordinatedShutdown.Reason {}

    /** The key under which Pekko finds this extension. */
    public static final class Id extends AbstractExtensionId<ActdStore> implements ExtensionIdProvider {
        @Override
        public ActdStore createExtension(ExtendedActorSystem system) {
            return StoreRegistry.get(system).defaultStore();
        }

        @Override
        public Id lookup() {
            return ID;
        }
    }

    private final ExtendedActorSystem system;
    private final StoreConnection connection;
    private final Store store;
    private final String prefix;
    private final Duration sessionTimeout;
    private final ServiceRegistry services;
    private final LoggingAdapter log;
    private final AtomicBoolean polls = new AtomicBoolean();
    private @Nullable CompletableFuture<Session> session; // guarded by this

    /** The latest acquisitions of leases, oldest first. Guarded by itself. */
    private final Queue<CompletionStage<?>> acquisitions = new ArrayDeque<>();

    /** @param isDefault whether the settings are those under {@code actd} */
    ActdStore(ExtendedActorSystem system, ActdSettings settings, StoreConnection connection, boolean isDefault) {
        this.system = system;
        this.prefix = settings.prefix();
        this.sessionTimeout = settings.sessionTimeout();
        this.connection = connection;
        this.store = connection.client();
        this.services = ActdSettings.read(
                "service-prefix",
                ActdSettings.SERVICE_PREFIX_EXAMPLE,
                path -> new ServiceRegistry(store, sessionTimeout, settings.servicePrefix()));
        this.log = Logging.getLogger(system, ActdStore.class);
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate(), "actd", this::close);
        // An embedded store has no members yet, and reports its own errors.
        if (isDefault && !system.settings().config().hasPath("actd.embedded.role")) openFirstSession();
    }

    private void openFirstSession() {
        // Opens a session now to log configuration errors early: lease-majority
        // first needs the store when the network has split.
        session().whenComplete((opened, failure) -> {
            if (failure != null) {
                log.error(
                        "failed to open a session with the store at {}: {}",
                        store.settings().endpoints(),
                        failure);
            }
        });
    }

    /** The extension of an actor system. */
    public static ActdStore get(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /**
     * The store of a journal, snapshot store, durable state store or read journal of actd. Plugins with equal
     * endpoints, credentials and TLS files share a client. If their prefixes are equal too, they get the same instance.
     *
     * @param pluginId the path of the plugin in the configuration, such as {@code actd.journal}
     * @throws com.typesafe.config.ConfigException if that is not a plugin of actd, if one of its settings is invalid,
     *     or if the ID is already in use for another store
     */
    public static ActdStore forPlugin(ClassicActorSystemProvider system, String pluginId) {
        return forPlugin(system, pluginId, ConfigFactory.empty());
    }

    /**
     * Like {@link #forPlugin(ClassicActorSystemProvider, String)}, for a plugin that is configured at run time.
     *
     * @param config has the plugin at the path {@code pluginId}, and falls back to the actor system's configuration
     */
    public static ActdStore forPlugin(ClassicActorSystemProvider system, String pluginId, Config config) {
        return StoreRegistry.get(system).forPlugin(pluginId, config);
    }

    /** The client, also for the application's own use. */
    public Store store() {
        return store;
    }

    /** The service registry under {@code actd.service-prefix}. It ends with the client. */
    ServiceRegistry services() {
        return services;
    }

    /** The prefix of all keys of this application, except those of services. */
    public String prefix() {
        return prefix;
    }

    /** How long leases and registrations remain after their node has died. */
    public Duration sessionTimeout() {
        return sessionTimeout;
    }

    /**
     * From now on, shuts the actor system down if the store is restored from a backup, and reads from the store once
     * per second to notice that. The persistence plugins call this, because entities would keep state that the store
     * has lost.
     */
    public void shutDownOnRestore() {
        connection.shutDownOnRestore();
        if (!polls.getAndSet(true)) pollLater();
    }

    private void pollLater() {
        Runnable poll = () -> store.async().get(prefix + "health").whenComplete((found, failure) -> {
            if (!store.isClosed()) pollLater();
        });
        system.scheduler().scheduleOnce(RESTORE_CHECK_INTERVAL, poll, system.dispatcher());
    }

    /** Throws an {@link IllegalStateException} if {@link #shutDownOnRestore} has noticed a restore. */
    public void checkNotRestored() {
        if (connection.isRestored()) {
            throw new IllegalStateException("the store was restored from a backup, so this node must restart");
        }
    }

    /** The session that all leases of this node share; a new one if the last was lost. */
    synchronized CompletionStage<Session> session() {
        var last = session;
        boolean usable = last != null
                && (!last.isDone()
                        || (!last.isCompletedExceptionally() && last.join().isAlive()));
        if (last == null || !usable) {
            last = store.async().session(sessionTimeout).toCompletableFuture();
            session = last;
        }
        return last;
    }

    /**
     * Starts the acquisition of a lease when few others are in progress. If hundreds of shards asked a slow store at
     * once, all would time out, and their retries would keep it overloaded.
     */
    CompletionStage<Boolean> enqueue(Supplier<CompletionStage<Boolean>> acquisition) {
        var turn = new CompletableFuture<Done>();
        var result = turn.thenCompose(done -> acquisition.get());
        CompletionStage<?> earlier;
        synchronized (acquisitions) {
            acquisitions.add(result);
            earlier = acquisitions.size() > CONCURRENT_ACQUISITIONS
                    ? acquisitions.remove()
                    : CompletableFuture.completedStage(true);
        }
        earlier.whenCompleteAsync((taken, failure) -> turn.complete(Done.getInstance()), system.dispatcher());
        return result;
    }

    private synchronized CompletionStage<Done> close() {
        if (session == null) return CompletableFuture.completedFuture(Done.getInstance());
        return session.thenCompose(Session::revoke).handle((done, failure) -> Done.getInstance());
    }
}
