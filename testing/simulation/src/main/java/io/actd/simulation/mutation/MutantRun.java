package io.actd.simulation.mutation;

import io.actd.simulation.Plan;
import io.actd.simulation.Simulation;
import io.actd.simulation.scenario.TimedScenarios;
import java.util.function.LongFunction;

/**
 * Simulates until an invariant is violated. Runs in its own process, whose class path starts with the mutated classes.
 * Arguments: the cluster size, the first and the last seed, and optionally a scenario. {@link MutationTester} parses
 * its last line.
 */
final class MutantRun {
    static final String CAUGHT = "caught ";

    private MutantRun() {}

    public static void main(String[] args) {
        int members = Integer.parseInt(args[0]);
        long lastSeed = Long.parseLong(args[2]);
        LongFunction<Plan> plans =
                args.length > 3 ? TimedScenarios.named(args[3])::plan : seed -> Plan.mixed(seed, members);
        for (long seed = Long.parseLong(args[1]); seed <= lastSeed; seed++) {
            var violation = violation(plans.apply(seed));
            if (!violation.isEmpty()) {
                System.out.println(CAUGHT + seed + " " + violation.replaceAll("\\s+", " "));
                System.exit(0);
            }
        }
        System.exit(1);
    }

    /** Returns the first violation; empty if there is none. An exception also means that the bug was found. */
    private static String violation(Plan plan) {
        try {
            var report = Simulation.run(plan);
            return report.ok() ? "" : report.violations().getFirst();
        } catch (RuntimeException | AssertionError e) {
            return "THROWN " + e;
        }
    }
}
