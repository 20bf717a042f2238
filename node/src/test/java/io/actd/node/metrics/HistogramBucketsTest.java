package io.actd.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.grpc.metrics.HistogramBuckets;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistogramBucketsTest {
    @Test
    void quantile_isInterpolatedAndEndsAtTheLastBound() {
        var buckets = new HistogramBuckets(List.of(1.0, 2.0, 4.0));
        assertEquals(0, buckets.quantile(0.99, new long[4]));
        assertEquals(0.99, buckets.quantile(0.99, new long[] {100, 0, 0, 0}), 1e-9);
        assertEquals(3, buckets.quantile(0.99, new long[] {98, 0, 2, 0}), 1e-9);
        assertEquals(4, buckets.quantile(0.99, new long[] {98, 0, 0, 2}));
    }
}
