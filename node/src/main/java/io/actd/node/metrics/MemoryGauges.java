package io.actd.node.metrics;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;

/** Memory that the member holds for clients and peers, and its limits. */
final class MemoryGauges {
    private final MetricFamily<GaugeDataPoint> held;
    private final MetricFamily<GaugeDataPoint> limits;

    MemoryGauges(MetricRegistry registry) {
        held = registry.gauges("actd_memory_held_bytes", "What clients and peers sent and is still held.", "holder");
        limits = registry.gauges("actd_memory_limit_bytes", "How much of it this holder may hold.", "holder");
    }

    void update(MemoryBudgets memory) {
        for (var holder : Budget.values()) {
            var share = memory.of(holder);
            held.with(holder.label()).set((double) share.usedBytes());
            limits.with(holder.label()).set((double) share.limitBytes());
        }
    }
}
