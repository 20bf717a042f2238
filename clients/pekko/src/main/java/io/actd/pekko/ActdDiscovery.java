package io.actd.pekko;

import io.actd.client.internal.Threads;
import io.actd.client.recipes.ServiceRegistry;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.discovery.Lookup;
import org.apache.pekko.discovery.ServiceDiscovery;
import scala.Option;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * Discovers services that {@link ServiceRegistration} or Go applications have registered: {@code pekko.discovery.method
 * = actd}. Lookups are served from a cache that a watch keeps up to date. They fail until the cache is loaded, because
 * an empty result would mean that the service has no address.
 */
public final class ActdDiscovery extends ServiceDiscovery {
    private final ServiceRegistry registry;

    /** Called by Pekko. */
    public ActdDiscovery(ExtendedActorSystem system) {
        var store = ActdStore.get(system);
        this.registry = new ServiceRegistry(store.store(), store.sessionTimeout());
        system.registerOnTermination(registry::close);
    }

    @Override
    public Future<Resolved> lookup(Lookup lookup, FiniteDuration timeout) {
        var found = CompletableFuture.supplyAsync(() -> resolve(lookup.serviceName()), Threads::execute);
        return FutureConverters.asScala(found.orTimeout(timeout.length(), timeout.unit()));
    }

    private Resolved resolve(String service) {
        var targets =
                registry.addresses(service).stream().map(ActdDiscovery::target).toList();
        return new Resolved(service, CollectionConverters.asScala(targets).toSeq());
    }

    private static ResolvedTarget target(String address) {
        int colon = address.lastIndexOf(':');
        boolean hasPort = colon > 0 && address.indexOf(']', colon) < 0 && !address.endsWith(":");
        Option<Object> port = hasPort ? Option.apply(Integer.valueOf(address.substring(colon + 1))) : Option.empty();
        return new ResolvedTarget(hasPort ? address.substring(0, colon) : address, port, Option.empty());
    }
}
