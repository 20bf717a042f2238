package io.actd.client;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** All endpoints and the current one, which receives every call until it fails, stops responding or is not ready. */
final class Endpoints {
    private static final Duration HEALTH_CHECK_INTERVAL = Duration.ofSeconds(2);

    private volatile long checkedNanos = System.nanoTime();
    private final List<Endpoint> all = new ArrayList<>();
    private final AtomicInteger current = new AtomicInteger();

    /** Shuffles the endpoints, so that not all clients use the same member. */
    Endpoints(Settings settings) {
        for (var url : settings.endpoints()) all.add(new Endpoint(url, settings));
        Collections.shuffle(all);
    }

    boolean isSingle() {
        return all.size() == 1;
    }

    Endpoint current() {
        return all.get(current.get());
    }

    /** The current endpoint, or the next that was not tried; null if all were tried. */
    @Nullable
    Endpoint next(Collection<Endpoint> tried) {
        int first = current.get();
        for (int i = 0; i < all.size(); i++) {
            var endpoint = all.get((first + i) % all.size());
            if (!tried.contains(endpoint)) return endpoint;
        }
        return null;
    }

    /** Makes later calls start at the next endpoint, if {@code endpoint} is the current one. */
    void failOver(Endpoint endpoint) {
        int now = current.get();
        if (all.get(now) == endpoint) current.compareAndSet(now, (now + 1) % all.size());
    }

    /** Leaves the current endpoint if its member reports that it is much slower than the others. Does not block. */
    void checkHealthIfDue(long nowNanos) {
        if (isSingle() || nowNanos - checkedNanos < HEALTH_CHECK_INTERVAL.toNanos()) return;
        checkedNanos = nowNanos;
        var endpoint = current();
        var health = HealthGrpc.newFutureStub(endpoint.channel)
                .withDeadlineAfter(HEALTH_CHECK_INTERVAL)
                .check(HealthCheckRequest.getDefaultInstance());
        Futures.addCallback(
                health,
                new FutureCallback<>() {
                    @Override
                    public void onSuccess(@Nullable HealthCheckResponse response) {
                        if (response != null && response.getStatus() == HealthCheckResponse.ServingStatus.NOT_SERVING) {
                            failOver(endpoint);
                        }
                    }

                    @Override
                    public void onFailure(Throwable failure) {} // the calls notice that themselves
                },
                Runnable::run);
    }

    void close() {
        all.forEach(Endpoint::close);
    }
}
