package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.TimedScenario.LEADER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.Simulation;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.scenario.TimedScenario.Step;
import io.actd.testkit.fault.Fault.Kind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks in virtual time how soon puts succeed again after a fault of the leader. The election timeout is one second.
 */
@Tag("slow")
class FailoverTimeTest {
    private static final int SYNC_MILLIS = 2_000;

    /** Two of three seeds must keep the limit, because a split vote costs a further election. */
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

        var outages = new ArrayList<Long>();
        int withinLimit = 0;
        for (int seed = 1; seed <= 3 && withinLimit < 2; seed++) {
            var report = Simulation.run(scenario.plan(seed));
            assertEquals(List.of(), report.violations());
            assertTrue(report.faults().containsKey(kind), "the fault had no effect");
            outages.add(report.longestOutageNanos() / 1_000_000);
            if (outages.getLast() <= limitMillis) withinLimit++;
        }
        assertEquals(2, withinLimit, "milliseconds without a put: " + outages);
    }
}
