package io.actd.raft;

import io.actd.raft.invariant.Invariant;

/**
 * Runs the simulation for one seed. From the command line it tries a range of seeds; {@code testing/mutation-test} uses
 * that to test mutated versions of the Raft core.
 */
final class SimulationRunner {
    private static final int STEPS = 6_000;

    private SimulationRunner() {}

    /**
     * Runs one seed. Returns the commit index before all faults were healed.
     *
     * @throws RuntimeException or an Error if a check fails
     */
    static long run(long seed, int voters) {
        var simulation = new RaftSimulation(seed, voters);
        simulation.run(STEPS);
        long committed = simulation.committed();
        simulation.healAndConverge();
        return committed;
    }

    /**
     * Arguments: number of voters, and the first and the last seed to try. Prints {@code violation SEED WHAT} for a
     * seed that violates a rule, and {@code crash SEED WHAT} for one that fails otherwise.
     */
    public static void main(String[] args) {
        int voters = Integer.parseInt(args[0]);
        long lastSeed = Long.parseLong(args[2]);
        for (long seed = Long.parseLong(args[1]); seed <= lastSeed; seed++) {
            try {
                run(seed, voters);
            } catch (RuleViolation | Invariant.ViolationError e) {
                print("violation", seed, String.valueOf(e.getMessage()));
            } catch (RuntimeException | Error e) {
                print("crash", seed, e.toString());
            }
        }
    }

    private static void print(String kind, long seed, String what) {
        System.out.println(kind + " " + seed + " " + what.replaceAll("\\s+", " "));
    }
}
