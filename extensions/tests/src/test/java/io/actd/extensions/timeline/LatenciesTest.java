package io.actd.extensions.timeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.util.List;
import org.junit.jupiter.api.Test;

class LatenciesTest {
    private static HistogramDataPointSnapshot series(long... counts) {
        var buckets = ClassicHistogramBuckets.of(new double[] {1, 2, 4, Double.POSITIVE_INFINITY}, counts);
        return HistogramDataPointSnapshot.builder()
                .classicHistogramBuckets(buckets)
                .build();
    }

    private static Latencies of(HistogramDataPointSnapshot... series) {
        return Latencies.of(List.of(series));
    }

    @Test
    void quantile_isInterpolatedWithinItsBucket() {
        assertEquals(0, of().quantile(0.99));
        assertEquals(0, of(series(0, 0, 0, 0)).quantile(0.99));
        assertEquals(0.99, of(series(100, 0, 0, 0)).quantile(0.99), 1e-9);
        assertEquals(3, of(series(98, 0, 0, 0), series(0, 0, 2, 0)).quantile(0.99), 1e-9);
        assertEquals(4, of(series(98, 0, 0, 2)).quantile(0.99));
    }

    @Test
    void laterReading_countsOnlyWhatWasAdded() {
        var later = of(series(100, 0, 50, 0));
        assertEquals(0.99, later.minus(of(series(0, 0, 50, 0))).quantile(0.99), 1e-9);
        assertEquals(later, later.minus(of()));
    }
}
