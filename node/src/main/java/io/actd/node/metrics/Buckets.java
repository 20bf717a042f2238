package io.actd.node.metrics;

import java.util.List;
import java.util.stream.Stream;

/**
 * The buckets of a histogram.
 *
 * @param bounds ascending upper bounds, in the unit of the metric
 */
record Buckets(List<Double> bounds) {
    /** The bucket codes of spec operations.md §8, in seconds. */
    static final Buckets B1 = doubling(0.001, 14);

    static final Buckets B2 = doubling(0.0001, 16);
    static final Buckets B3 = doubling(0.0001, 20);
    static final Buckets B4 = doubling(0.1, 10);
    static final Buckets B5 = doubling(0.1, 13);
    static final Buckets B6 = doubling(0.01, 17);
    static final Buckets B7 = doubling(0.01, 15);

    /** The default of Prometheus, for handling times. */
    static final Buckets HANDLING = new Buckets(List.of(0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0));

    static Buckets doubling(double first, int count) {
        return new Buckets(
                Stream.iterate(first, bound -> bound * 2).limit(count).toList());
    }
}
