package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("soak")
@Isolated
class ClockJumpsIT {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int STROBES = 6;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record L2: leases and elections use only the monotonic clock
    @Test
    void leaderWallClockJumps_staysLeader() {
        Load load = cluster.withFakeClock("m1").start(3).load();
        load.allowLeaseExpiryDelay(
                Duration.ofSeconds(1)); // libfaketime slows m1 down; a wrong use of its clock would cost an hour
        ClusterMember skewed = cluster.members().get(0);
        assertTrue(cluster.staysLeader(skewed, () -> {
            for (Duration off : List.of(HOUR, HOUR.negated())) {
                skewed.clockJump(off);
                load.runFor(Duration.ofSeconds(3)).awaitWrites(100);
            }
            for (int i = 0; i < STROBES; i++) { // once a second, as often as libfaketime reads its file
                skewed.clockJump(i % 2 == 0 ? HOUR : Duration.ZERO);
            }
            load.awaitWrites(100);
        }));
    }
}
