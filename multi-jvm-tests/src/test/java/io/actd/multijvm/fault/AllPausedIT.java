package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class AllPausedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record L1: when the members resume, the election timeout and every lease TTL have elapsed, but no member
    // knows it yet
    @Test
    void allMembersPaused_writesStopAndResume() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            cluster.members().forEach(ClusterMember::pause);
            assertTrue(load.writesStallFor(FaultCluster.pause(i)));
            cluster.members().forEach(ClusterMember::resume);
            load.awaitWrites(300);
        }
    }
}
