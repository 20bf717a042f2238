package io.actd.client;

import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All endpoints and the current one, which receives every call until it fails, stops responding or is not ready. */
final class Endpoints {
    private static final Duration HEALTH_CHECK_INTERVAL = Duration.ofSeconds(2);

    private volatile long checkedNanos = System.nanoTime();
    private final Settings settings;

    /** An immutable list that begins with the current endpoint. It is replaced under the lock. */
    private volatile List<Endpoint> all = List.of();

    private Map<URI, Endpoint> byUrl = Map.of(); // guarded by this
    private boolean closed; // guarded by this

    Endpoints(Settings settings) {
        this.settings = settings;
        set(settings.endpoints());
    }

    /**
     * Replaces the endpoints. Those that remain keep their connections and their order. The new ones are shuffled, so
     * that not all clients use the same member.
     */
    void set(List<URI> urls) {
        // Closing a channel runs the listeners of its calls, which take other locks.
        replace(urls).forEach(Endpoint::close);
    }

    /** Returns the removed endpoints. */
    private synchronized Collection<Endpoint> replace(List<URI> urls) {
        if (closed) return List.of();
        var removed = new HashMap<>(byUrl);
        var wanted = new HashMap<URI, Endpoint>();
        for (var url : Set.copyOf(urls)) {
            wanted.put(url, Objects.requireNonNullElseGet(removed.remove(url), () -> new Endpoint(url, settings)));
        }
        var shuffled = new ArrayList<>(wanted.values());
        Collections.shuffle(shuffled);
        byUrl = wanted;
        all = Stream.concat(all.stream().filter(shuffled::contains), shuffled.stream())
                .distinct()
                .toList();
        return removed.values();
    }

    boolean isSingle() {
        return all.size() == 1;
    }

    List<Endpoint> all() {
        return all;
    }

    Endpoint current() {
        return all.get(0);
    }

    /** The current endpoint, or the next that was not tried; null if all were tried. */
    @Nullable
    Endpoint next(Collection<Endpoint> tried) {
        for (var endpoint : all) {
            if (!tried.contains(endpoint)) return endpoint;
        }
        return null;
    }

    /** Makes later calls start at the next endpoint, if {@code endpoint} is the current one. */
    synchronized void failOver(Endpoint endpoint) {
        if (current() != endpoint) return;
        all = Stream.concat(all.stream().skip(1), Stream.of(endpoint)).toList();
    }

    /** Leaves the current endpoint if its member reports that it is much slower than the others. Does not block. */
    void checkHealthIfDue(long nowNanos) {
        if (isSingle() || nowNanos - checkedNanos < HEALTH_CHECK_INTERVAL.toNanos()) return;
        checkedNanos = nowNanos;
        var endpoint = current();
        // The calls themselves notice a member that does not respond.
        endpoint.checkHealth(HEALTH_CHECK_INTERVAL).thenAccept(status -> {
            if (status == ServingStatus.NOT_SERVING) failOver(endpoint);
        });
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        all.forEach(Endpoint::close);
    }
}
