package io.actd.node.metrics;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import org.junit.jupiter.api.Test;

class MemoryGaugesTest {
    @Test
    void memoryBudgets_exportUsageAndLimit() {
        var registry = new MetricRegistry();
        var memory = MemoryBudgets.ofHeap(1_000_000_000);
        memory.of(Budget.WATCH_EVENTS).acquire(12_345);
        new StateGauges(registry).registerMemory(memory);
        var text = MetricRegistryTest.text(registry);
        assertTrue(text.contains("\nactd_memory_held_bytes{holder=\"watch_events\"} 12345\n"), text);
        assertTrue(text.contains("\nactd_memory_held_bytes{holder=\"replies\"} 0\n"), text);
        assertTrue(text.contains("\nactd_memory_limit_bytes{holder=\"watch_events\"} 6.0E7\n"), text);
        memory.of(Budget.WATCH_EVENTS).release(12_345);
        assertTrue(MetricRegistryTest.text(registry).contains("\nactd_memory_held_bytes{holder=\"watch_events\"} 0\n"));
    }
}
