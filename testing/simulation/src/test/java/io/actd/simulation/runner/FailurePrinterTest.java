package io.actd.simulation.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.InjectedBug;
import io.actd.simulation.Plan;
import io.actd.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FailurePrinterTest {
    private static final int MAX_RUNS = 12;
    private static final Pattern SHRUNK =
            Pattern.compile("shrunk in (\\d+) runs: (.*) --faults (\\S+) --clients \\d+ --load-millis \\d+.*");

    private final List<String> lines = new ArrayList<>();
    private final FailurePrinter printer = new FailurePrinter(lines::add, MAX_RUNS);

    /** Plans that fail because their disks do not sync. */
    private static List<Plan> failing() {
        return LongStream.rangeClosed(1, 100)
                .mapToObj(seed -> Plan.mixed(seed, 1).with(InjectedBug.LYING_DISKS))
                .filter(plan ->
                        plan.faults().size() >= 5 && !Simulation.run(plan).ok())
                .limit(2)
                .toList();
    }

    @Tag("soak")
    @Test
    void firstFailure_isShrunkWithinRunLimit() {
        var plans = failing();
        SimulationRunner.run(plans.iterator(), 1, false, printer);
        assertEquals(3, lines.size(), lines.toString());
        assertTrue(lines.get(0).startsWith(plans.get(0).command()), lines.get(0));
        assertTrue(lines.get(2).startsWith(plans.get(1).command()), lines.get(2));
        var smaller = SHRUNK.matcher(lines.get(1));
        assertTrue(smaller.matches(), lines.get(1));
        assertEquals(plans.get(0).command(), smaller.group(2));
        assertTrue(Integer.parseInt(smaller.group(1)) <= MAX_RUNS, lines.get(1));
        int left = smaller.group(3).split(",", -1).length;
        assertTrue(left < plans.get(0).faults().size(), lines.get(1));
    }

    @Tag("soak")
    @Test
    void irreproducibleFailure_isNotShrunk() {
        printer.accept(new Failure(Plan.mixed(1, 1), "NOT_DETERMINISTIC"));
        assertEquals("did not fail again, so it was not shrunk", lines.get(1));
    }
}
