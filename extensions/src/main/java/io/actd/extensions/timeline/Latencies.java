package io.actd.extensions.timeline;

import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The observations of a histogram.
 *
 * @param counts their number in each bucket, by its upper bound. The last bound is infinite
 */
record Latencies(SortedMap<Double, Long> counts) {
    /** Returns the sum of series that have the same buckets. */
    static Latencies of(List<HistogramDataPointSnapshot> series) {
        var counts = new TreeMap<Double, Long>();
        for (var each : series) {
            for (var bucket : each.getClassicBuckets()) {
                counts.merge(bucket.getUpperBound(), bucket.getCount(), Long::sum);
            }
        }
        return new Latencies(counts);
    }

    /** Returns the observations since an earlier reading. */
    Latencies minus(Latencies earlier) {
        var added = new TreeMap<>(counts);
        added.replaceAll((bound, count) -> count - earlier.counts.getOrDefault(bound, 0L));
        return new Latencies(added);
    }

    /** Interpolates a quantile like {@code histogram_quantile} of Prometheus; 0 without observations. */
    double quantile(double quantile) {
        double rank =
                quantile * counts.values().stream().mapToLong(Long::longValue).sum();
        if (rank == 0) return 0;
        double lower = 0;
        for (var bucket : counts.headMap(Double.POSITIVE_INFINITY).entrySet()) {
            double count = bucket.getValue().doubleValue();
            if (rank <= count) return lower + (bucket.getKey() - lower) * rank / count;
            rank -= count;
            lower = bucket.getKey();
        }
        return lower;
    }
}
