package io.actd.simulation.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.Plan;
import io.actd.simulation.Simulation;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Fault.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a fault counts only if it took effect. */
class NemesisTest {
    private static final long AT = 5_000_000_000L;
    private static final long LONG = 4_000_000_000L;
    private static final long HOUR = 3_600_000_000_000L;

    /** Outlasts every fault of these tests, and the restart or the replacement after it. */
    private static final Duration LOAD = Duration.ofSeconds(20);

    private static final Plan BUSY = busyPlans().findFirst().orElseThrow();

    /** Plans whose clients never pause for long, so that every fault takes effect. */
    private static Stream<Plan> busyPlans() {
        return LongStream.rangeClosed(1, 1000)
                .mapToObj(seed -> Plan.mixed(seed, 3))
                .filter(plan -> plan.clients().pauseNanos() <= 2_000_000_000L && plan.spares() == 1)
                .map(plan -> plan.withLoad(LOAD));
    }

    private static Map<Kind, Integer> counted(PlannedFault... faults) {
        return counted(BUSY, faults);
    }

    private static Map<Kind, Integer> counted(Plan plan, PlannedFault... faults) {
        var report = Simulation.run(plan.withFaults(List.of(faults)));
        assertEquals(List.of(), report.violations());
        return report.faults();
    }

    @Test
    void failpoints_areThoseDocumentedThatTheSimulationCanReach() throws IOException {
        var names = Pattern.compile("^\\| `([a-z-]+)` \\|", Pattern.MULTILINE)
                .matcher(Files.readString(Path.of("../../docs/design/failpoints.md")))
                .results()
                .map(row -> row.group(1))
                // The simulation has its own slow disks, no data directories of etcd, and no standby.
                .filter(name -> !name.equals("wal-in-sync") && !name.matches("(convert|standby|store-reset)-.*"));
        assertEquals(names.toList(), Nemesis.FAILPOINTS);
    }

    @Tag("slow")
    @Test
    void crashAtRecoveryFailpoint_waitsForNextStart() {
        var again = Nemesis.FAILPOINTS.indexOf("wal-after-write-again-before-sync");
        var crash = new PlannedFault(AT, Kind.CRASH_AT_FAILPOINT, 1, 0, 2 * again);
        assertEquals(Map.of(), counted(crash));
        var kill = new PlannedFault(AT + LONG, Kind.KILL, 1, 0, 0);
        assertEquals(Map.of(Kind.KILL, 1, Kind.CRASH_AT_FAILPOINT, 1), counted(crash, kill));
    }

    @Tag("slow")
    @Test
    void crashInFirstStart_hitsOnlyHostsWithEmptyDisk() {
        var initialMember = new PlannedFault(0, Kind.CRASH_IN_FIRST_START, 1, 0, 12);
        assertEquals(Map.of(Kind.CRASH_IN_FIRST_START, 1), counted(initialMember));
        var later = new PlannedFault(AT, Kind.CRASH_IN_FIRST_START, 1, 0, 12);
        assertEquals(Map.of(), counted(later));
        var next = new PlannedFault(AT + LONG, Kind.MEMBER_REPLACED, 1, 0, 0);
        assertEquals(Map.of(Kind.MEMBER_REPLACED, 1, Kind.CRASH_IN_FIRST_START, 1), counted(later, next));
    }

    @Tag("slow")
    @Test
    void clusterOfOne_growsToFive() {
        var plan = LongStream.rangeClosed(1, 100)
                .mapToObj(seed -> Plan.mixed(seed, 1))
                .filter(one -> one.spares() == 4)
                .findFirst()
                .orElseThrow();
        var joins = plan.faults().stream()
                .filter(fault -> fault.kind() == Kind.MEMBER_JOINS)
                .toList();
        var report = Simulation.run(plan.withFaults(FaultGenerator.growth(new SplittableRandom(1), 4, plan.load())));
        assertTrue(joins.size() >= 4, joins.toString());
        assertEquals(List.of(), report.violations());
        assertEquals(Map.of(Kind.MEMBER_JOINS, 4), report.faults());
    }

    @Tag("slow")
    @Test
    void diskErrors_countOnceMemberExits() {
        assertEquals(Map.of(Kind.DISK_ERRORS, 1), counted(new PlannedFault(AT, Kind.DISK_ERRORS, 1, LONG, 512)));
        assertEquals(Map.of(), counted(new PlannedFault(AT, Kind.DISK_ERRORS, 1, LONG, 0)));
    }

    @Tag("slow")
    @Test
    void fullDisk_countsOnceWriteFails() {
        assertEquals(Map.of(Kind.DISK_FULL, 1), counted(new PlannedFault(AT, Kind.DISK_FULL, 1, LONG, 1)));
        assertEquals(Map.of(), counted(new PlannedFault(AT, Kind.DISK_FULL, 1, LONG, 1 << 30)));
    }

    /** Tests all four cases: killed or power lost, member replaced or files restored. */
    @Tag("slow")
    @Test
    void flippedBit_countsOnceStartFailsAndIsRepaired() {
        for (int variant = 0; variant < 4; variant++) assertTrue(someFlipRejectsTheStart(variant), "case " + variant);
    }

    /** A bit may do no harm, and the seed decides which one is flipped. So this tries several seeds. */
    private static boolean someFlipRejectsTheStart(int variant) {
        var flip = new PlannedFault(AT, Kind.FLIPPED_BIT, 1, 0, variant);
        return busyPlans().limit(24).anyMatch(plan -> counted(plan, flip).containsKey(Kind.FLIPPED_BIT));
    }

    /** A single member cannot be replaced, so its files are restored. */
    @Tag("slow")
    @Test
    void flippedBitOfOnlyMember_isRepaired() {
        var flip = new PlannedFault(AT, Kind.FLIPPED_BIT, 0, 0, 0);
        int rejectedStarts = 0;
        for (int seed = 1; seed <= 8 && rejectedStarts < TestSize.of(2, 8); seed++) {
            var report =
                    Simulation.run(Plan.mixed(seed, 1).withFaults(List.of(flip)).withLoad(LOAD));
            assertEquals(List.of(), report.violations());
            rejectedStarts += report.faults().getOrDefault(Kind.FLIPPED_BIT, 0);
        }
        assertTrue(rejectedStarts >= 2, "a bit may do no harm: " + rejectedStarts);
    }

    private static Map<Kind, Integer> countedMinorityFaults(PlannedFault... minority) {
        var plan = BUSY.withFaults(List.of()).withMinority(List.of(minority));
        var report = Simulation.run(plan);
        assertEquals(List.of(), report.violations());
        assertTrue(report.virtualNanos() > plan.load().toNanos() + 10_000_000_000L, "the majority was not tried");
        return report.faults();
    }

    @Tag("slow")
    @Test
    void minorityFaults_lastThroughMajorityCheckAndSpareMajority() {
        var offs = IntStream.range(0, 3).mapToObj(host -> new PlannedFault(0, Kind.OFF, host, HOUR, 0));
        assertEquals(Map.of(Kind.OFF, 1), countedMinorityFaults(offs.toArray(PlannedFault[]::new)));
        assertEquals(
                Map.of(Kind.DROP_CLIENT_CALLS, 1),
                countedMinorityFaults(new PlannedFault(0, Kind.DROP_CLIENT_CALLS, PlannedFault.LEADER, HOUR, 0)));
    }

    @Test
    void minorityFaults_occurInOneOfFourSeedsWithAllKinds() {
        var drawn = LongStream.range(0, 4000)
                .mapToObj(seed -> FaultGenerator.ofMinority(new SplittableRandom(seed), 5, Duration.ZERO))
                .filter(faults -> !faults.isEmpty())
                .toList();
        assertEquals(1000, drawn.size(), 100);
        assertTrue(drawn.stream().allMatch(faults -> faults.size() <= 2));
        assertEquals(
                10,
                drawn.stream()
                        .flatMap(List::stream)
                        .map(PlannedFault::kind)
                        .distinct()
                        .count());
        assertEquals(List.of(), FaultGenerator.ofMinority(new SplittableRandom(1), 2, Duration.ZERO));
    }
}
