package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.protocol.naming.InstanceKey;
import io.actd.protocol.naming.InstanceValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Registers and looks up service addresses, in the registry that DNS, health checks, {@code actdctl service}, the
 * console and Pekko Discovery use. An address stays registered as long as its process is alive. Thread-safe.
 *
 * <p>An instance is the key {@code /services/NAME/HOST:PORT} with a value of etcd's Go package
 * {@code naming/endpoints}. A client's namespace precedes this key like any other, so such a client has a registry of
 * its own.
 */
public final class ServiceRegistry implements AutoCloseable {
    private final Store store;
    private final String prefix;
    private final Duration ttl;
    private final Map<String, TreeCache> known = new ConcurrentHashMap<>();

    /**
     * Uses the registry under {@code /services/}.
     *
     * @param ttl how long an address remains after its process has died or was disconnected
     */
    public ServiceRegistry(Store store, Duration ttl) {
        this(store, ttl, InstanceKey.DEFAULT_PREFIX);
    }

    /**
     * Uses the registry under another prefix, such as the members' {@code --service-prefix}.
     *
     * @throws IllegalArgumentException unless the prefix is empty or ends with a slash
     */
    public ServiceRegistry(Store store, Duration ttl, String prefix) {
        if (!prefix.isEmpty() && !prefix.endsWith("/")) {
            throw new IllegalArgumentException("the prefix must be empty or end with a slash");
        }
        this.prefix = prefix;
        this.store = requireNonNull(store, "store");
        this.ttl = requireNonNull(ttl, "ttl");
    }

    /**
     * Registers an address until the result is closed.
     *
     * @param service a DNS name without the zone, e.g. {@code billing} or {@code billing.prod}
     * @param address e.g. {@code 10.0.0.7:8080} or {@code [fd00::7]:8080}
     * @throws IllegalArgumentException if either is malformed
     */
    public EphemeralKey register(String service, String address) {
        return register(service, address, Map.of());
    }

    /** Registers an address with metadata, such as its zone or version, until the result is closed. */
    public EphemeralKey register(String service, String address, Map<String, String> metadata) {
        var key = prefix + InstanceKey.of(service, address).path();
        return new EphemeralKey(store, Op.put(key, InstanceValue.format(address, metadata)), ttl);
    }

    /**
     * Returns the distinct addresses of a service. The first call reads them from the store; later calls use a cache
     * that a watch keeps up to date. Malformed values are left out.
     *
     * @throws io.actd.client.AccessDeniedException if the user may not read the keys of this service
     * @throws IllegalArgumentException if the name starts with a slash, as a key prefix does
     */
    public List<String> addresses(String service) {
        return instances(service).stream()
                .map(ServiceInstance::address)
                .distinct()
                .toList();
    }

    /** Like {@link #addresses}, with the metadata of each address. */
    public List<ServiceInstance> instances(String service) {
        return cache(service).keyValues().stream()
                .map(keyValue -> instance(service, keyValue))
                .flatMap(Optional::stream)
                .toList();
    }

    private TreeCache cache(String service) {
        if (service.startsWith("/")) {
            throw new IllegalArgumentException("a service name does not include the key prefix: " + service);
        }
        var cache = known.computeIfAbsent(service, name -> new TreeCache(store, Keys.prefix(prefix + name + "/")));
        cache.resumeIfFailed();
        return cache;
    }

    private Optional<ServiceInstance> instance(String service, KeyValue keyValue) {
        var key = InstanceKey.parse(keyValue.key().toString().substring(prefix.length()));
        if (!key.service().equals(service)) return Optional.empty(); // prod/web is another service than prod
        return WaitQueue.isJavaWaiter(keyValue) ? Optional.empty() : ServiceInstance.parse(keyValue);
    }

    /** Calls {@code listener} whenever the addresses of a service or their metadata change. */
    public void onChange(String service, Runnable listener) {
        var cache = cache(service);
        Set<Bytes> instanceKeys = ConcurrentHashMap.newKeySet(); // a delete does not say what the key was
        cache.onChange(change -> {
            boolean wasInstance = instanceKeys.remove(change.key());
            boolean isInstance = instance(service, change.keyValue()).isPresent();
            if (isInstance) instanceKeys.add(change.key());
            if (wasInstance || isInstance) listener.run();
        });
        for (var keyValue : cache.keyValues()) {
            if (instance(service, keyValue).isPresent()) instanceKeys.add(keyValue.key());
        }
    }

    /** Stops following services. Registered addresses stay until their {@link EphemeralKey} is closed. */
    @Override
    public void close() {
        known.values().forEach(TreeCache::close);
    }
}
