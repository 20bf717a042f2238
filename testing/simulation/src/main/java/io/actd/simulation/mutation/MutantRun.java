package io.actd.simulation.mutation;

import io.actd.raft.invariant.Invariant;
import io.actd.simulation.Plan;
import io.actd.simulation.Simulation;
import io.actd.simulation.scenario.TimedScenarios;
import java.util.function.LongFunction;

/**
 * Simulates a range of seeds, and prints a line for each {@link FailedCheck}. Runs in its own process, whose class path
 * starts with the mutated classes. Arguments: the cluster size, the first and the last seed, and optionally a scenario.
 */
final class MutantRun {
    private MutantRun() {}

    public static void main(String[] args) {
        int members = Integer.parseInt(args[0]);
        long lastSeed = Long.parseLong(args[2]);
        LongFunction<Plan> plans =
                args.length > 3 ? TimedScenarios.named(args[3])::plan : seed -> Plan.mixed(seed, members);
        for (long seed = Long.parseLong(args[1]); seed <= lastSeed; seed++) {
            try {
                for (var violation : Simulation.run(plans.apply(seed)).violations()) {
                    print("violation", seed, violation);
                }
            } catch (Invariant.ViolationError e) {
                print("violation", seed, String.valueOf(e.getMessage()));
            } catch (RuntimeException | Error e) {
                print("crash", seed, e.toString());
            }
        }
        System.exit(0);
    }

    private static void print(String kind, long seed, String what) {
        System.out.println(kind + " " + seed + " " + what.replaceAll("\\s+", " "));
    }
}
