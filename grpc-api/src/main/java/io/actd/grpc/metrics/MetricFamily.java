package io.actd.grpc.metrics;

import io.actd.protocol.ExtensionApi;
import io.prometheus.metrics.core.datapoints.DataPoint;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/** A labelled metric with a bounded number of series: clients and peers choose some label values. Thread-safe. */
@ExtensionApi
public final class MetricFamily<D extends DataPoint> {
    public static final int MAX_SERIES = 2000;
    public static final int MAX_LABEL_CHARS = 512;

    private final Function<String[], D> add;
    private final Consumer<String[]> remove;
    private final D discarded;
    private final Map<List<String>, D> series = new ConcurrentHashMap<>();

    /**
     * Wraps a metric that has no series yet.
     *
     * @param add creates the series with these label values
     * @param remove deletes it
     * @param discarded an unregistered data point, which receives the values of series beyond the limits
     */
    MetricFamily(Function<String[], D> add, Consumer<String[]> remove, D discarded) {
        this.add = add;
        this.remove = remove;
        this.discarded = discarded;
    }

    /** Returns the series with these label values; it is exported from the first call on. */
    public D with(String... labelValues) {
        var labels = List.of(labelValues);
        var known = series.get(labels);
        if (known != null) return known;
        if (String.join("", labels).length() > MAX_LABEL_CHARS || series.size() >= MAX_SERIES) return discarded;
        return series.computeIfAbsent(labels, any -> add.apply(labelValues));
    }

    /** Stops exporting the series with these label values, if there is one. */
    public void remove(String... labelValues) {
        series.computeIfPresent(List.of(labelValues), (labels, removed) -> {
            remove.accept(labelValues);
            return null;
        });
    }
}
