package io.actd.grpc.metrics;

import java.util.List;
import java.util.stream.Stream;

/**
 * The buckets of a histogram.
 *
 * @param bounds ascending upper bounds, in the unit of the metric
 */
public record HistogramBuckets(List<Double> bounds) {
    /** The bucket codes of spec operations.md §8, in seconds. */
    public static final HistogramBuckets B1 = doubling(0.001, 14);

    public static final HistogramBuckets B2 = doubling(0.0001, 16);
    public static final HistogramBuckets B3 = doubling(0.0001, 20);
    public static final HistogramBuckets B4 = doubling(0.1, 10);
    public static final HistogramBuckets B5 = doubling(0.1, 13);
    public static final HistogramBuckets B6 = doubling(0.01, 17);
    public static final HistogramBuckets B7 = doubling(0.01, 15);

    /** The default of Prometheus, for handling times. */
    public static final HistogramBuckets HANDLING =
            new HistogramBuckets(List.of(0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0));

    /** Returns {@code count} buckets whose upper bounds begin at {@code first} and double each time. */
    public static HistogramBuckets doubling(double first, int count) {
        return new HistogramBuckets(
                Stream.iterate(first, bound -> bound * 2).limit(count).toList());
    }
}
