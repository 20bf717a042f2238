package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class ClockJumpsIT {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int STROBES = 6;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // Leases and elections use only the monotonic clock (track record L2). The election timeout is so long that a slow
    // machine does not cause an election, but a jump of an hour would.
    @Test
    void leaderWallClockJumps_staysLeader() {
        Load load =
                cluster.withFakeClock("m1").start(3, "--election-timeout=15000").load();
        ClusterMember skewed = cluster.member(0);
        cluster.moveLeader(skewed);
        long term = cluster.term();

        for (Duration offset : List.of(HOUR, HOUR.negated())) {
            skewed.clockJump(offset);
            Await.elapse(Duration.ofSeconds(3));
            load.awaitWrites(100);
        }
        // libfaketime reads its file once a second, so these jumps are a second apart.
        for (int i = 0; i < STROBES; i++) skewed.clockJump(i % 2 == 0 ? HOUR : Duration.ZERO);
        load.awaitWrites(100);

        assertEquals(term, cluster.term());
    }
}
