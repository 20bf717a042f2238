package io.actd.simulation.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.InjectedBug;
import io.actd.simulation.Plan;
import io.actd.simulation.Simulation;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses simulations that fail because their disks report a sync without doing it. */
class ShrinkerTest {
    private static final int SEEDS_PER_SUBSET = 3;

    @Test
    @Tag("soak")
    void failingPlan_shrinksToFewFaults() {
        var plan = LongStream.rangeClosed(1, 100)
                .mapToObj(seed -> Plan.mixed(seed, 3).with(InjectedBug.LYING_DISKS))
                .filter(p -> p.faults().size() >= 10 && !Simulation.run(p).ok())
                .findFirst()
                .orElseThrow(() -> new AssertionError("lying disks went unnoticed"));

        var shrunk = Shrinker.shrink(plan, SEEDS_PER_SUBSET, subset -> {}).orElseThrow();

        assertTrue(shrunk.subset().faults().size() <= 3, shrunk.command());
        var again = Simulation.run(plan.subset(shrunk.subset()));
        assertEquals(shrunk.violation(), again.violations().getFirst(), shrunk.command());
    }

    @Tag("soak")
    @Test
    void passingSeed_isNotShrunk() {
        assertTrue(Shrinker.shrink(Plan.mixed(1, 1), SEEDS_PER_SUBSET, subset -> {})
                .isEmpty());
    }
}
