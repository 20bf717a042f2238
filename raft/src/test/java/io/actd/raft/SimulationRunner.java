package io.actd.raft;

import org.jspecify.annotations.Nullable;

/**
 * Runs the simulation for one seed. From the command line it tries seeds until a check fails;
 * {@code testing/mutation-test} uses that to test mutated versions of the Raft core.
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
     * Arguments: number of voters, and the first and the last seed to try. If a check fails, prints {@code caught SEED
     * WHAT} and exits with 0, otherwise exits with 1.
     */
    public static void main(String[] args) {
        int voters = Integer.parseInt(args[0]);
        long lastSeed = Long.parseLong(args[2]);
        for (long seed = Long.parseLong(args[1]); seed <= lastSeed; seed++) {
            Throwable failure = failure(seed, voters);
            if (failure != null) {
                System.out.println("caught " + seed + " "
                        + String.valueOf(failure.getMessage()).replaceAll("\\s+", " "));
                System.exit(0);
            }
        }
        System.exit(1);
    }

    private static @Nullable Throwable failure(long seed, int voters) {
        try {
            run(seed, voters);
            return null;
        } catch (RuntimeException | Error e) {
            return e;
        }
    }
}
