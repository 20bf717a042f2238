package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The wall clock of the leader jumps. The election timeout is so long that a slow machine does not cause an election,
 * but a jump of an hour would.
 */
@Tag("slow")
class ClockJumpsIT extends ScenarioTestBase {
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster -> {
        cluster.withFakeClock("m1").start(3, "--election-timeout=15000");
        cluster.moveLeader(cluster.member(0));
    });

    @Override
    List<Scenario> scenarios() {
        return List.of(Scenarios.LEADER_CLOCK_JUMPS);
    }
}
