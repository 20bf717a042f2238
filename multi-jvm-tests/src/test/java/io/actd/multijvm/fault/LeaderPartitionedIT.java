package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class LeaderPartitionedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster().withProxies();

    // track record R2; raft §8
    @Test
    void leaderPartitioned_anotherMemberTakesOver() {
        assertLeaderIsReplaced(cluster::partition);
    }

    // The leader must step down by itself, because the followers still receive its heartbeats (thesis §6.2).
    @Test
    void leaderInboundBlocked_anotherMemberTakesOver() {
        assertLeaderIsReplaced(cluster::isolateInbound);
    }

    @Test
    void leaderOutboundBlocked_anotherMemberTakesOver() {
        assertLeaderIsReplaced(cluster::isolateOutbound);
    }

    private void assertLeaderIsReplaced(Consumer<ClusterMember> partition) {
        Load load = cluster.start(3).load();

        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember old = cluster.leader();
            partition.accept(old);
            cluster.awaitOtherLeader(old);
            load.awaitWrites(200);
            cluster.heal();
            load.awaitWrites(200);
        }
    }
}
