package io.actd.requests;

import io.actd.persistence.environment.Clock;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts and logs every case in which a client exceeds a limit. Thread-safe. */
public final class LimitReporter {
    private static final Logger log = LoggerFactory.getLogger(LimitReporter.class);
    private static final long LOG_INTERVAL_NANOS = 1_000_000_000L;

    private record LastWarning(Object client, long nanos) {}

    private final Map<Limit, LastWarning> lastWarnings = new ConcurrentHashMap<>();
    private final RequestMetrics metrics;
    private final Clock clock;

    public LimitReporter(RequestMetrics metrics, Clock clock) {
        this.metrics = metrics;
        this.clock = clock;
    }

    /**
     * Counts and logs an exceeded limit. Repeats by the same client within a second are not logged, so that it cannot
     * flood the log.
     *
     * @param client its address, as shown in the log
     */
    public void onExceeded(Limit limit, Object client) {
        metrics.recordLimitExceeded(limit);
        long now = clock.nanoTime();
        var before = lastWarnings.get(limit);
        if (before != null && before.client.equals(client) && now - before.nanos < LOG_INTERVAL_NANOS) return;
        lastWarnings.put(limit, new LastWarning(client, now));
        log.atWarn().addKeyValue("remote-addr", client).log(limit.message());
    }
}
