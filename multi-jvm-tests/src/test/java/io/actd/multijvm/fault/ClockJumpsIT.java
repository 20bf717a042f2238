package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.testkit.fault.Scenarios;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The wall clock of the leader jumps. The election timeout is so long that a slow machine does not cause an election,
 * but a jump of an hour would.
 */
@Tag("slow")
class ClockJumpsIT {
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster -> {
        cluster.withFakeClock("m1").start(3, "--election-timeout=10000");
        cluster.moveLeader(cluster.member(0));
    });

    @Test
    void wallClockOfLeaderJumps_keepsTheTermAndAllGuarantees(FaultCluster cluster) {
        cluster.lightLoad(Duration.ofMillis(40));

        cluster.play(Scenarios.LEADER_CLOCK_JUMPS);
    }
}
