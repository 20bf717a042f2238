package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.TimedScenario.LEADER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.Report;
import io.actd.simulation.Simulation;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.scenario.TimedScenario.Step;
import io.actd.testkit.fault.Fault.Kind;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks in virtual time how soon puts succeed again after a fault of the leader. The election timeout is one second.
 */
@Tag("slow")
class FailoverTimeTest {
    private static final int SYNC_MILLIS = 2_000;

    /** The median of three seeds counts, because a split vote costs a further election. */
    @ParameterizedTest
    @CsvSource({
        "OFF, 1200",
        "PAUSE, 1200",
        "ISOLATE, 1200",
        "ISOLATE_INBOUND, 1200",
        "ISOLATE_OUTBOUND, 1200",
        "DISK_LOST, 1200",
        "SLOW_DISK, 3000",
        "MOVE_LEADER, 1000"
    })
    void leaderFails_putsSucceedAgainWithinTheLimit(Kind kind, long limitMillis) {
        var scenario = new TimedScenario("failover", kind.name())
                .durationSeconds(9)
                .clients(12, Mix.WRITES, 200)
                .pauses(1)
                .leases(0)
                .watches(1);
        if (kind == Kind.MOVE_LEADER) scenario.once(new Step(4_000, kind, 0), new Step(6_000, kind, 1));
        else scenario.once(new Step(4_000, kind, LEADER, 5_000, kind == Kind.SLOW_DISK ? SYNC_MILLIS : 0));

        var reports = LongStream.rangeClosed(1, 3)
                .mapToObj(scenario::plan)
                .map(Simulation::run)
                .toList();

        for (var report : reports) {
            assertEquals(List.of(), report.violations());
            assertTrue(report.faults().containsKey(kind), "the fault had no effect");
        }
        var outages = reports.stream()
                .map(Report::longestOutageNanos)
                .map(nanos -> nanos / 1_000_000)
                .sorted()
                .toList();
        assertTrue(outages.get(1) <= limitMillis, "milliseconds without a put: " + outages);
    }
}
