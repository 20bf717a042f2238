package io.actd.pekko;

import com.typesafe.config.Config;
import io.actd.client.OutcomeUnknownException;
import io.actd.client.StoreUnavailableException;
import io.actd.client.internal.Threads;
import io.actd.client.recipes.EphemeralKey;
import java.util.Locale;
import java.util.Optional;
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
     * Registers {@code host:port} under a service's name. Completed when others can find the service. When the actor
     * system shuts down, the address is removed before the service stops. Fails with {@link IllegalArgumentException}
     * if the name is not a DNS name, or the host or the port is malformed.
     */
    public static CompletionStage<Done> of(ClassicActorSystemProvider system, String service, String host, int port) {
        var store = ActdStore.get(system);
        var address = (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
        return CompletableFuture.supplyAsync(
                () -> {
                    var ephemeralKey = register(store, service, address);
                    CoordinatedShutdown.get(system)
                            .addTask(
                                    CoordinatedShutdown.PhaseBeforeServiceUnbind(),
                                    "actd " + service,
                                    () -> close(ephemeralKey));
                    return Done.getInstance();
                },
                Threads::execute);
    }

    /**
     * Like {@link #of}, but only lookups with this port name, and the protocol {@code tcp} or none, find the address.
     */
    public static CompletionStage<Done> ofNamedPort(
            ClassicActorSystemProvider system, String service, String portName, String host, int port) {
        return of(system, name(service, Optional.of(portName), Optional.empty()), host, port);
    }

    /**
     * Registers the address of this node's Pekko Management under the name and port name that Cluster Bootstrap is
     * configured to look up. By default, that is {@code order-service} for the actor system {@code Order_Service}.
     *
     * @throws com.typesafe.config.ConfigException.Missing if Cluster Bootstrap is not on the class path
     */
    public static CompletionStage<Done> ofContactPoint(ClassicActorSystemProvider system, String host, int port) {
        var classic = system.classicSystem();
        var config =
                classic.settings().config().getConfig("pekko.management.cluster.bootstrap.contact-point-discovery");
        var name = setting(config, "service-name")
                .orElse(classic.name().toLowerCase(Locale.ROOT).replace('_', '-'));
        var suffix = setting(config, "service-namespace")
                .map(namespace -> "." + namespace)
                .orElse("");
        var service = setting(config, "effective-name").orElse(name + suffix);
        return of(system, name(service, setting(config, "port-name"), setting(config, "protocol")), host, port);
    }

    /**
     * Returns the name in the registry. Takes no {@code Lookup}, because a service that only registers may lack
     * pekko-discovery.
     */
    static String name(String service, Optional<String> portName, Optional<String> protocol) {
        return portName.map(port -> "_" + port + "._" + protocol.orElse("tcp") + ".")
                        .orElse("")
                + service;
    }

    /** A setting of Cluster Bootstrap that is not set is empty, or its own name in angle brackets. */
    private static Optional<String> setting(Config config, String name) {
        return Optional.of(config.getString(name)).filter(value -> !value.isBlank() && !value.equals("<" + name + ">"));
    }

    /** Retries while the store is unreachable. */
    private static EphemeralKey register(ActdStore store, String service, String address) {
        while (true) {
            try {
                return store.services().register(service, address);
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
