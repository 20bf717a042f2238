package io.actd.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/**
 * Runs the simulation with many seeds. To replay one seed: {@code mvn -pl raft test -Dtest=RaftSimulationTest
 * -Dactd.seed=17}; to run more seeds: {@code -Dactd.seeds=10000}.
 */
class RaftSimulationTest {
    @Test
    void threeVotersWithRandomFaults_keepAllInvariants() {
        run(3);
    }

    @Test
    void fiveVotersWithRandomFaults_keepAllInvariants() {
        run(5);
    }

    private static void run(int voters) {
        Long one = Long.getLong("actd.seed");
        long first = one == null ? 1 : one;
        long count = one == null ? Long.getLong("actd.seeds", 150) : 1;
        long committed = 0;
        for (long seed = first; seed < first + count; seed++) {
            try {
                committed += SimulationRunner.run(seed, voters);
            } catch (RuntimeException | Error e) {
                throw new AssertionError(
                        voters + " voters; replay: mvn -pl raft test -Dtest=RaftSimulationTest -Dactd.seed=" + seed, e);
            }
        }
        assertTrue(committed > count * 10, "too few commits for a meaningful run: " + committed);
    }
}
