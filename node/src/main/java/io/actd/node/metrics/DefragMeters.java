package io.actd.node.metrics;

import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.grpc.metrics.MetricRegistry;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import java.util.concurrent.atomic.AtomicInteger;

/** The metrics of requested and automatic defragmentations, which may overlap (spec operations.md §8.2). */
final class DefragMeters {
    private final AtomicInteger running = new AtomicInteger();
    private final DistributionDataPoint durations;

    DefragMeters(MetricRegistry registry) {
        registry.gauge(
                "etcd_disk_defrag_inflight", "1 while the store is defragmented.", () -> Math.min(1, running.get()));
        durations = registry.histogram(
                "etcd_disk_backend_defrag_duration_seconds", "Time to defragment the store.", HistogramBuckets.B5);
    }

    void time(Runnable defragmentation) {
        running.incrementAndGet();
        try {
            durations.time(defragmentation);
        } finally {
            running.decrementAndGet();
        }
    }
}
