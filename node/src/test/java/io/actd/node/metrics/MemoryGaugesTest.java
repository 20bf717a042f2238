package io.actd.node.metrics;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.Memory;
import io.actd.persistence.environment.Memory.Holder;
import org.junit.jupiter.api.Test;

class MemoryGaugesTest {
    @Test
    void everyHolder_isShown_withItsLimit() {
        var registry = new Registry();
        var gauges = new MemoryGauges(registry);
        var memory = Memory.ofHeap(1_000_000_000);
        memory.of(Holder.WATCHES).take(12_345);
        gauges.update(memory);
        var text = RegistryTest.text(registry);
        assertTrue(text.contains("\nactd_memory_held_bytes{holder=\"watches\"} 12345\n"), text);
        assertTrue(text.contains("\nactd_memory_held_bytes{holder=\"replies\"} 0\n"), text);
        assertTrue(text.contains("\nactd_memory_limit_bytes{holder=\"watches\"} 6.0E7\n"), text);
        memory.of(Holder.WATCHES).free(12_345);
        gauges.update(memory);
        assertTrue(RegistryTest.text(registry).contains("\nactd_memory_held_bytes{holder=\"watches\"} 0\n"));
    }
}
