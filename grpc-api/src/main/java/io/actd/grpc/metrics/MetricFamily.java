package io.actd.grpc.metrics;

import io.prometheus.metrics.core.datapoints.DataPoint;
import io.prometheus.metrics.core.metrics.StatefulMetric;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A labelled metric with a bounded number of series: clients and peers choose some label values. Thread-safe. */
public final class MetricFamily<D extends DataPoint> {
    public static final int MAX_SERIES = 2000;
    public static final int MAX_LABEL_CHARS = 512;

    private final StatefulMetric<D, ?> metric;
    private final D discarded;
    private final Map<List<String>, D> series = new ConcurrentHashMap<>();

    /**
     * Wraps a metric that has no series yet.
     *
     * @param discarded an unregistered data point, which receives the values of series beyond the limits
     */
    MetricFamily(StatefulMetric<D, ?> metric, D discarded) {
        this.metric = metric;
        this.discarded = discarded;
    }

    /** Returns the series with these label values; it is exported from the first call on. */
    public D with(String... labelValues) {
        var labels = List.of(labelValues);
        var known = series.get(labels);
        if (known != null) return known;
        if (String.join("", labels).length() > MAX_LABEL_CHARS || series.size() >= MAX_SERIES) return discarded;
        return series.computeIfAbsent(labels, any -> metric.labelValues(labelValues));
    }

    /** Stops exporting the series with these label values, if there is one. */
    public void remove(String... labelValues) {
        series.computeIfPresent(List.of(labelValues), (labels, removed) -> {
            metric.remove(labelValues);
            return null;
        });
    }
}
