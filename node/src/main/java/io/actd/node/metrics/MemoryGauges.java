package io.actd.node.metrics;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;

/** The usage and limit of each memory budget. */
final class MemoryGauges {
    private final MetricFamily<GaugeDataPoint> held;
    private final MetricFamily<GaugeDataPoint> limits;

    MemoryGauges(MetricRegistry registry) {
        held = registry.gauges("actd_memory_held_bytes", "Bytes currently charged to the memory budget.", "holder");
        limits = registry.gauges("actd_memory_limit_bytes", "Limit of the memory budget in bytes.", "holder");
    }

    void update(MemoryBudgets memory) {
        for (var budget : Budget.values()) {
            var share = memory.of(budget);
            held.with(budget.label()).set((double) share.usedBytes());
            limits.with(budget.label()).set((double) share.limitBytes());
        }
    }
}
