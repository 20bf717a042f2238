package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Registers and looks up service addresses. An address stays registered as long as its process is alive. Keys and
 * values have the format of etcd's Go package {@code naming}, so Go gRPC clients can resolve {@code etcd:///SERVICE}.
 *
 * <p>The name of a service is the prefix of its keys. To share instances with {@code actdctl service}, health checks and DNS,
 * include the members' {@code --service-prefix}: {@code addresses("/services/web")}.
 */
public final class ServiceRegistry implements AutoCloseable {
    private static final Pattern PLAIN = Pattern.compile("[^\"\\\\/\\p{Cntrl}]+");

    private final Store store;
    private final Duration ttl;
    private final Map<String, TreeCache> known = new ConcurrentHashMap<>();

    /**
     * Creates a registry.
     *
     * @param ttl how long an address remains after its process has died or was disconnected
     */
    public ServiceRegistry(Store store, Duration ttl) {
        this.store = requireNonNull(store, "store");
        this.ttl = requireNonNull(ttl, "ttl");
    }

    /**
     * Registers an address until the result is closed.
     *
     * @param address e.g. {@code 10.0.0.7:8080}
     */
    public EphemeralKey register(String service, String address) {
        return register(service, address, Map.of());
    }

    /** Registers an address with metadata, such as its zone or version, until the result is closed. */
    public EphemeralKey register(String service, String address, Map<String, String> metadata) {
        if (!PLAIN.matcher(address).matches()) throw new IllegalArgumentException("not HOST:PORT: " + address);
        var value = new ServiceInstance(address, metadata).toJson();
        return new EphemeralKey(store, Op.put(service + "/" + address, value), ttl);
    }

    /**
     * Returns all addresses of a service. The first call reads them from the store; later calls use a cache that a
     * watch keeps up to date.
     */
    public List<String> addresses(String service) {
        return instances(service).stream().map(ServiceInstance::address).toList();
    }

    /** Like {@link #addresses}, with the metadata of each address. */
    public List<ServiceInstance> instances(String service) {
        return cache(service).keyValues().stream()
                .map(ServiceRegistry::instance)
                .flatMap(Optional::stream)
                .toList();
    }

    private TreeCache cache(String service) {
        return known.computeIfAbsent(service, name -> new TreeCache(store, Keys.prefix(name + "/")));
    }

    private static Optional<ServiceInstance> instance(KeyValue keyValue) {
        return WaitQueue.isJavaWaiter(keyValue) ? Optional.empty() : ServiceInstance.parse(keyValue);
    }

    /** Calls {@code listener} whenever the addresses of a service or their metadata change. */
    public void onChange(String service, Runnable listener) {
        var cache = cache(service);
        Set<Bytes> instanceKeys = ConcurrentHashMap.newKeySet(); // a delete does not say what the key was
        cache.onChange(change -> {
            boolean wasInstance = instanceKeys.remove(change.key());
            boolean isInstance = instance(change.keyValue()).isPresent();
            if (isInstance) instanceKeys.add(change.key());
            if (wasInstance || isInstance) listener.run();
        });
        for (var keyValue : cache.keyValues()) if (instance(keyValue).isPresent()) instanceKeys.add(keyValue.key());
    }

    /** Stops following services. Registered addresses stay until their {@link EphemeralKey} is closed. */
    @Override
    public void close() {
        known.values().forEach(TreeCache::close);
    }
}
