package io.actd.pekko;

import com.typesafe.config.ConfigException;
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
 */
public final class ActdStore implements Extension {
    /**
     * Short, so that a second endpoint is tried soon: with a late response, the larger side of a split could lose
     * against the smaller.
     */
    private static final Duration HEDGE_DELAY = Duration.ofMillis(300);

    private static final Duration RESTORE_CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final int CONCURRENT_ACQUISITIONS = 16;
    private static final Id ID = new Id();

    /** The reason for a shutdown after a restore. {@code reference.conf} gives it an exit status. */
    record StoreRestored() implements CoordinatedShutdown.Reason {}

    /** The key under which Pekko finds this extension. */
    public static final class Id extends AbstractExtensionId<ActdStore> implements ExtensionIdProvider {
        @Override
        public ActdStore createExtension(ExtendedActorSystem system) {
            return new ActdStore(system);
        }

        @Override
        public Id lookup() {
            return ID;
        }
    }

    private final ExtendedActorSystem system;
    private final Store store;
    private final String prefix;
    private final Duration sessionTimeout;
    private final ServiceRegistry services;
    private final LoggingAdapter log;
    private final AtomicBoolean shutsDownOnRestore = new AtomicBoolean();
    private final AtomicBoolean restored = new AtomicBoolean();
    private @Nullable CompletableFuture<Session> session; // guarded by this

    /** The latest acquisitions of leases, oldest first. Guarded by itself. */
    private final Queue<CompletionStage<?>> acquisitions = new ArrayDeque<>();

    private ActdStore(ExtendedActorSystem system) {
        var settings = ActdSettings.of(system.settings().config());
        this.system = system;
        this.prefix = settings.prefix();
        this.sessionTimeout = settings.sessionTimeout();
        // The client is the first to parse the contents of the files.
        this.store = ActdSettings.read(
                "tls",
                ActdSettings.TLS_EXAMPLE,
                path -> Store.connect(settings.client()
                        .withHedgeDelay(HEDGE_DELAY)
                        .withInterceptor(new RestoreDetector(this::onRestore))));
        try {
            this.services = ActdSettings.read(
                    "service-prefix",
                    ActdSettings.SERVICE_PREFIX_EXAMPLE,
                    path -> new ServiceRegistry(store, sessionTimeout, settings.servicePrefix()));
        } catch (ConfigException e) {
            store.close();
            throw e;
        }
        this.log = Logging.getLogger(system, ActdStore.class);
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate(), "actd", this::close);
        system.registerOnTermination(store::close);
        // An embedded store has no members yet, and reports its own errors.
        if (!system.settings().config().hasPath("actd.embedded.role")) openFirstSession();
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
        if (!shutsDownOnRestore.getAndSet(true)) pollLater();
    }

    private void pollLater() {
        Runnable poll = () -> store.async().get(prefix + "health").whenComplete((found, failure) -> {
            if (!store.isClosed()) pollLater();
        });
        system.scheduler().scheduleOnce(RESTORE_CHECK_INTERVAL, poll, system.dispatcher());
    }

    private void onRestore(String evidence) {
        if (!shutsDownOnRestore.get() || restored.getAndSet(true)) return;
        log.error(
                "shutting down: the store was restored from a backup or recreated"
                        + " ({}), so entities may have state that it has lost",
                evidence);
        system.dispatcher().execute(() -> CoordinatedShutdown.get(system).run(new StoreRestored()));
    }

    /** Throws an {@link IllegalStateException} if {@link #shutDownOnRestore} has noticed a restore. */
    public void checkNotRestored() {
        if (restored.get()) {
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
