package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.fault.Nemesis;
import io.actd.simulation.runner.Failure;
import io.actd.simulation.runner.FailurePrinter;
import io.actd.simulation.runner.RunSummary;
import io.actd.simulation.runner.SimulationRunner;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Fault;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs random mixes of faults. A failure prints its command, and the first failure of a fixed seed also that of a
 * smaller simulation.
 */
class SimulationTest {
    private static final int SEEDS = Integer.getInteger("simulation.seeds", TestSize.of(3, 240));
    /** The number of seeds that are run twice; {@code testing/soak} does it with 2400. */
    private static final int TWICE = Integer.getInteger("simulation.twice", TestSize.of(1, 24));

    private static final int NEW_SEEDS = TestSize.of(2, 100);
    private static final Duration SHORT_LOAD = Duration.ofSeconds(15);

    private static final int MAX_SEEDS_FOR_CLIENT_EVENTS = 9;

    /** What the additional clients of the first seeds must achieve. */
    private static final List<CoverageEvent> CLIENT_EVENTS = List.of(
            CoverageEvent.CALL_SHED,
            CoverageEvent.CALL_QUEUED,
            CoverageEvent.WRITE_DEDUPLICATED,
            CoverageEvent.PUT_WITH_TTL,
            CoverageEvent.UNDONE,
            CoverageEvent.QUOTA_EXCEEDED,
            CoverageEvent.USAGE_READ,
            CoverageEvent.LOCK_CONTENDED,
            CoverageEvent.RANGE_STREAMED);

    /** With this number of seeds, every kind of fault and every failpoint certainly occurs. */
    private static final int ALL_FAULTS = 2_400;

    private static final int THREADS = 2;

    /**
     * Seeds that once failed. They turn into different simulations when plans change, so the tests named beside them
     * cover the same bugs.
     */
    private static final List<Plan> REGRESSIONS = List.of(
            Plan.mixed(26, 3), // WalCrashTest: unsynced records of a killed process counted as durable
            Plan.mixed(107, 3), // the same
            Plan.mixed(15, 3), // duplicated forwarded proposals
            Plan.mixed(70, 3), // the same
            Plan.mixed(464, 1), // MembershipChangeTest: a voter could not join the only member that waited for it
            Plan.mixed(683, 1), // the same
            Plan.mixed(
                    987, 1), // LessorResponsesTest: a leader that was removed renewed a lease the next one had revoked
            Plan.mixed(
                    2226, 3), // MembershipTest: the leader of two voters was removed, and the other never learned of it
            Plan.mixed(3003, 3), // LessorResponsesTest: a keep-alive succeeded after the lease's revocation had
            Plan.mixed(3055, 3), // the same
            Plan.mixed(3090, 3), // the same
            Plan.mixed(1795344202578L, 3), // MembershipTest: one of two voters left, and the other did not know
            Plan.mixed(1795344202953L, 3), // the same
            Plan.mixed(1795344201683L, 1), // the same
            Plan.mixed(1798320016011L, 1), // BufferedBackendTest: a failed flush was retried during the shutdown
            Plan.mixed(1795298027938L, 3), // track record: the leader of two voters left while the other was down
            Plan.mixed(
                    1795344202301L, 1), // LinearizabilityCheckerTest: too many writes of unknown outcome for the search
            Plan.mixed(
                    3016551,
                    3), // ManualJoinTest: a disk rolled back to before it joined waited forever to be registered
            Plan.managed(102256), // LogInvariantsTest: an acknowledgement was sent after its entries were overwritten
            Plan.mixed(3004527, 3), // LessorLeadershipTest: a checkpoint outlasted a renewal
            Plan.mixed(3014882, 3), // LivenessCheckerTest: the leader had the lasting fault, and crashed late
            Plan.managed(100198), // a bug of the checker: one of three voters was replaced while five were wanted
            Plan.mixed(102997, 1), // a bug of the simulation: the engine forgot the error of a compaction
            Plan.mixed(217011, 1), // a bug of the simulation: one of two voters lost its disk identity
            Plan.mixed(
                    9230,
                    3)); // a bug of the simulation: a call still in flight at the end was missing from the history

    /** The small size runs only the last seeds, because other tests cover the bugs of the earlier ones. */
    @Tag("slow")
    @Test
    void regressionSeeds_violateNoInvariant() {
        var plans = REGRESSIONS.reversed().subList(0, TestSize.of(4, REGRESSIONS.size()));
        assertNoneFailed(run(plans.iterator(), false));
    }

    /** Seeds 1 and 2 have three members, seed 3 has one, and seed 7 has managed membership. */
    @Test
    void shortRuns_violateNoInvariant() {
        for (long seed : List.of(1L, 2L, 3L, 7L)) {
            var plan = Plan.of(seed).withLoad(SHORT_LOAD);
            assertEquals(
                    List.of(),
                    Simulation.run(plan).violations(),
                    plan.command() + " --load-millis " + SHORT_LOAD.toMillis());
        }
    }

    /** A failure is a fault of actd or of a checker, even if the commit has not caused it. */
    @Test
    @Tag("slow")
    void newSeeds_violateNoInvariant() {
        long first = new SecureRandom().nextLong(1L << 40);
        var plans =
                LongStream.range(first, first + NEW_SEEDS).mapToObj(Plan::of).toList();
        plans.forEach(plan -> System.out.println("new seed: " + plan.command()));

        assertNoneFailed(SimulationRunner.run(plans.iterator(), THREADS, false, System.out::println));
    }

    @Test
    void membersWithoutExtensions_violateNoInvariant() {
        var plan = Plan.mixed(10, 3);
        assertFalse(plan.hasExtensions());
        assertNoneFailed(run(List.of(plan).iterator(), false));
    }

    @Test
    @Tag("slow")
    void aggressorAtMembersWithoutExtensions_sendsNoUndo() {
        assertNoneFailed(run(List.of(Plan.mixed(1798667240072L, 1)).iterator(), false));
    }

    // Among the rules checked is thesis §6.4: a read runs only once its read index is applied.
    @Test
    @Tag("slow")
    void mixedFaultSeeds_violateNoInvariant() {
        long startNanos = System.nanoTime();
        var summary = run(seeds(1, SEEDS), false);
        System.out.println("simulation: " + summary.summary((System.nanoTime() - startNanos) / 1e9));
        assertNoneFailed(summary);
        assertEquals(SEEDS, summary.seeds());
        assertClientEventsOccur(summary);
        if (SEEDS < ALL_FAULTS) return;
        // Only a scenario violates the assumption of bootstrapping, and no plan has the kinds after that one.
        assertEquals(
                EnumSet.range(Fault.Kind.KILL, Fault.Kind.FAULT_IN_CHANGE),
                summary.faultsByKind().keySet());
        assertEquals(Set.copyOf(Nemesis.FAILPOINTS), summary.crashes().keySet());
        assertTrue(summary.virtualSeconds() >= 2 * 86_400, "two days: " + summary.virtualSeconds());
    }

    /** Runs further seeds while an event is missing. */
    private static void assertClientEventsOccur(RunSummary firstSeeds) {
        var missing = new ArrayList<>(CLIENT_EVENTS);
        missing.removeIf(event -> firstSeeds.times(event) > 0);
        for (int seed = SEEDS + 1; seed <= MAX_SEEDS_FOR_CLIENT_EVENTS && !missing.isEmpty(); seed++) {
            var summary = run(seeds(seed, seed), false);
            assertNoneFailed(summary);
            missing.removeIf(event -> summary.times(event) > 0);
        }
        assertEquals(List.of(), missing, "events that never occurred");
    }

    @Test
    @Tag("slow")
    void sameSeed_producesSameTrace() {
        var summary = run(seeds(SEEDS + 1, SEEDS + TWICE), true);
        assertNoneFailed(summary);
        assertEquals(TWICE, summary.identicalReplays());
    }

    private static Iterator<Plan> seeds(long first, long last) {
        return LongStream.rangeClosed(first, last).mapToObj(Plan::of).iterator();
    }

    private static RunSummary run(Iterator<Plan> plans, boolean twice) {
        return SimulationRunner.run(plans, THREADS, twice, new FailurePrinter(System.out::println));
    }

    private static void assertNoneFailed(RunSummary summary) {
        Stream<String> failures = summary.failures().stream().map(Failure::toString);
        assertEquals(List.of(), failures.toList());
    }
}
