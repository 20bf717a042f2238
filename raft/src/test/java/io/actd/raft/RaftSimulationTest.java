package io.actd.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Runs the simulation with the first seeds, and with a few new ones in each run. To replay one seed: {@code mvn -pl
 * raft test -Dtest=RaftSimulationTest -Dactd.seed=17}; to run more seeds: {@code -Dactd.seeds=10000}.
 */
class RaftSimulationTest {
    private static final String REPLAY = "mvn -pl raft test -Dtest=RaftSimulationTest -Dactd.seed=";
    private static final int NEW_SEEDS = 10;

    // §5.6: safety does not depend on timing.
    @Test
    void threeVotersWithRandomFaults_keepAllInvariants() {
        run(3);
    }

    // §5.3: all available members eventually apply every committed entry. §5.6: safety does not depend on timing.
    @Test
    void fiveVotersWithRandomFaults_keepAllInvariants() {
        run(5);
    }

    private static void run(int voters) {
        long[] seeds = seeds(voters);
        long committed = 0;
        for (long seed : seeds) {
            try {
                committed += SimulationRunner.run(seed, voters);
            } catch (RuntimeException | Error e) {
                throw new AssertionError(voters + " voters; replay: " + REPLAY + seed, e);
            }
        }
        assertTrue(committed > seeds.length * 10L, "too few commits for a meaningful run: " + committed);
    }

    private static long[] seeds(int voters) {
        Long one = Long.getLong("actd.seed");
        if (one != null) return new long[] {one};
        long first = new Random().nextLong(1_000_000, 1_000_000_000_000L);
        long last = first + NEW_SEEDS - 1;
        System.out.println("new seeds for Raft with " + voters + " voters: " + first + " to " + last + "; replay: "
                + REPLAY + first);
        return LongStream.concat(
                        LongStream.rangeClosed(1, Long.getLong("actd.seeds", 150)), LongStream.rangeClosed(first, last))
                .toArray();
    }
}
