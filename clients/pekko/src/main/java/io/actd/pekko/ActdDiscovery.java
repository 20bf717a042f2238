package io.actd.pekko;

import io.actd.client.internal.Threads;
import io.actd.client.recipes.ServiceInstance;
import io.actd.client.recipes.ServiceRegistry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.discovery.Lookup;
import org.apache.pekko.discovery.ServiceDiscovery;
import org.apache.pekko.discovery.ServiceDiscovery.ResolvedTarget;
import scala.Option;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * Looks up services in the {@link ServiceRegistry}: {@code pekko.discovery.method = actd}. Lookups are served from a
 * cache that a watch keeps up to date. They fail until the cache is loaded, because an empty result would mean that the
 * service has no address.
 *
 * <p>A lookup with a port name reads the service {@code _PORT._PROTOCOL.NAME}, the name that {@code pekko-dns} queries
 * for it (RFC 2782). The default protocol is {@code tcp}.
 */
public final class ActdDiscovery extends ServiceDiscovery {
    private final ServiceRegistry registry;

    /** Concurrent lookups share a read, so that an unreachable store blocks only one thread for each service. */
    private final Map<String, CompletableFuture<List<ResolvedTarget>>> reads = new ConcurrentHashMap<>();

    /** Called by Pekko. */
    public ActdDiscovery(ExtendedActorSystem system) {
        this.registry = ActdStore.get(system).services();
    }

    @Override
    public Future<Resolved> lookup(Lookup lookup, FiniteDuration timeout) {
        var found = reads.compute(
                        service(lookup), (service, last) -> last == null || last.isDone() ? read(service) : last)
                .thenApply(targets -> new Resolved(
                        lookup.serviceName(),
                        CollectionConverters.asScala(targets).toSeq()));
        return FutureConverters.asScala(found.orTimeout(timeout.length(), timeout.unit()));
    }

    private static String service(Lookup lookup) {
        return ServiceRegistration.name(lookup.serviceName(), lookup.getPortName(), lookup.getProtocol());
    }

    private CompletableFuture<List<ResolvedTarget>> read(String service) {
        return CompletableFuture.supplyAsync(
                () -> registry.instances(service).stream()
                        .map(ActdDiscovery::target)
                        .distinct()
                        .toList(),
                Threads::execute);
    }

    private static ResolvedTarget target(ServiceInstance instance) {
        var port = instance.port();
        return new ResolvedTarget(
                instance.host(), port.isPresent() ? Option.apply(port.getAsInt()) : Option.empty(), Option.empty());
    }
}
