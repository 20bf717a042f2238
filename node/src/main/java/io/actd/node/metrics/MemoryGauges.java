package io.actd.node.metrics;

import io.actd.persistence.environment.Memory;
import io.actd.persistence.environment.Memory.Holder;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;

/** Memory that the member holds for clients and peers, and its limits. */
final class MemoryGauges {
    private final Family<GaugeDataPoint> held;
    private final Family<GaugeDataPoint> limits;

    MemoryGauges(Registry registry) {
        held = registry.gauges("actd_memory_held_bytes", "What clients and peers sent and is still held.", "holder");
        limits = registry.gauges("actd_memory_limit_bytes", "How much of it this holder may hold.", "holder");
    }

    void update(Memory memory) {
        for (var holder : Holder.values()) {
            var share = memory.of(holder);
            held.with(holder.label()).set((double) share.heldBytes());
            limits.with(holder.label()).set((double) share.limitBytes());
        }
    }
}
