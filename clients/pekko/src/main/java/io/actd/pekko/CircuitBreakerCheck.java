package io.actd.pekko;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Compares the client's call timeout with that of the circuit breaker which Pekko puts around a plugin. */
final class CircuitBreakerCheck {
    private static final String SETTING = ".circuit-breaker.call-timeout";

    /** The block with Pekko's defaults, by the simple name of each plugin class that has a circuit breaker. */
    private static final Map<String, String> FALLBACKS = Map.of(
            "ActdJournal", "pekko.persistence.journal-plugin-fallback",
            "ActdSnapshotStore", "pekko.persistence.snapshot-store-plugin-fallback");

    private CircuitBreakerCheck() {}

    /**
     * Returns a warning if the circuit breaker would give up while the client still retries.
     *
     * @param config has the plugin at the path {@code pluginId}
     */
    static Optional<String> problem(String pluginId, Config config, Duration callTimeout) {
        var className = config.getString(pluginId + ".class");
        var fallback = FALLBACKS.get(className.substring(className.lastIndexOf('.') + 1));
        if (fallback == null) return Optional.empty();
        var path = config.hasPath(pluginId + SETTING) ? pluginId + SETTING : fallback + SETTING;
        if (!config.hasPath(path)) return Optional.empty();
        var limit = config.getDuration(path);
        // Zero turns the circuit breaker's timeout off.
        if (limit.isZero() || limit.compareTo(callTimeout) > 0) return Optional.empty();
        return Optional.of(pluginId + SETTING + " is " + limit.toMillis() + " ms, so Pekko gives up while the client"
                + " still retries; raise it above the client's call-timeout of " + callTimeout.toMillis() + " ms");
    }
}
