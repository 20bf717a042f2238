package io.actd.grpc.metrics;

import io.actd.grpc.metrics.MetricRegistry.Viewer;
import io.actd.requests.RequestMetrics;
import org.jspecify.annotations.Nullable;

/**
 * Receives the measurements of the API layer (spec operations.md §8), and renders {@code /metrics}. Thread-safe and
 * cheap.
 */
public interface ApiMetrics extends RequestMetrics {
    /** Discards every report. */
    ApiMetrics NONE = new ApiMetrics() {};

    /** Counts a {@code /health} response. */
    default void recordHealthCheck(boolean healthy) {}

    /**
     * Records the result of one check of a probe.
     *
     * @param type {@code livez} or {@code readyz}
     */
    default void recordProbe(String type, String check, boolean success) {}

    /** The exposition formats of Prometheus. */
    enum Format {
        TEXT,
        PROTOBUF
    }

    /** Returns all metrics as this viewer may see them, encoded; if null, {@code /metrics} responds with 404. */
    default byte @Nullable [] exposition(Format format, Viewer viewer) {
        return null;
    }
}
