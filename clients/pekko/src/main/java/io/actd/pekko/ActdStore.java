package io.actd.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.actd.client.Session;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.Tls;
import io.actd.client.recipes.ServiceRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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

    private static final Id ID = new Id();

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

    private final Store store;
    private final String prefix;
    private final Duration sessionTimeout;
    private final ServiceRegistry services;
    private final LoggingAdapter log;
    private @Nullable CompletableFuture<Session> session; // guarded by this

    private ActdStore(ExtendedActorSystem system) {
        var config = system.settings().config().getConfig("actd");
        this.prefix = config.getString("prefix");
        this.sessionTimeout = config.getDuration("session-timeout");
        if (sessionTimeout.toSeconds() < 1)
            throw invalidSetting("session-timeout", "it must be at least a second", "15s");
        this.store = connect(config);
        try {
            this.services = new ServiceRegistry(store, sessionTimeout, config.getString("service-prefix"));
        } catch (IllegalArgumentException e) {
            store.close();
            throw invalidSetting("service-prefix", e.getMessage(), "\"/services/\"");
        }
        this.log = Logging.getLogger(system, ActdStore.class);
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate(), "actd", this::close);
        system.registerOnTermination(store::close);
        // Opens a session now to log configuration errors early: lease-majority
        // first needs the store when the network has split.
        session().whenComplete((opened, failure) -> {
            if (failure != null)
                log.error(
                        "failed to open a session with the store at {}: {}",
                        store.settings().endpoints(),
                        failure);
        });
    }

    /** The extension of an actor system. */
    public static ActdStore get(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    private static Store connect(Config config) {
        var settings = endpoints(config).withHedgeDelay(HEDGE_DELAY);
        if (!config.getString("user").isEmpty())
            settings = settings.withLogin(config.getString("user"), config.getString("password"));
        try {
            return Store.connect(settings.withTls(
                    new Tls(file(config, "tls.trusted-ca"), file(config, "tls.certificate"), file(config, "tls.key"))));
        } catch (IllegalArgumentException e) {
            throw invalidSetting(
                    "tls", e.getMessage(), "{ trusted-ca = ca.crt, certificate = shop.crt, key = shop.key }");
        }
    }

    private static Settings endpoints(Config config) {
        try {
            return Settings.of(String.join(",", config.getStringList("endpoints")));
        } catch (IllegalArgumentException | ConfigException.WrongType e) {
            throw invalidSetting("endpoints", e.getMessage(), "[\"http://10.0.0.1:2379\"]");
        }
    }

    private static ConfigException invalidSetting(String setting, @Nullable String why, String example) {
        return new ConfigException.BadValue(
                "actd." + setting, why + "; for example: actd." + setting + " = " + example);
    }

    private static @Nullable Path file(Config config, String name) {
        var path = config.getString(name);
        return path.isEmpty() ? null : Path.of(path);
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

    private synchronized CompletionStage<Done> close() {
        if (session == null) return CompletableFuture.completedFuture(Done.getInstance());
        return session.thenCompose(Session::revoke).handle((done, failure) -> Done.getInstance());
    }
}
