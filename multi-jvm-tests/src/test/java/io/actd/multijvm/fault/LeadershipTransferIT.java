package io.actd.multijvm.fault;

import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DowntimeLimit;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Writers;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class LeadershipTransferIT {
    private static final int CLIENTS = 50;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster().direct().dedicated();

    // thesis §3.10, spec OP-62
    @Test
    void leaderMovedOrStopped_writesResumeQuicklyWithoutDuplicates() {
        cluster.start(3);
        DowntimeLimit limit = DowntimeLimit.writesAreBackWithin(Duration.ofSeconds(1));
        try (Writers writers = new Writers(CLIENTS, cluster.members())) {
            writers.awaitMore(1_000);
            for (int i = 0; i < FaultCluster.times(3); i++) {
                writers.longestWait();
                cluster.moveLeader(cluster.followers().get(i % 2));
                writers.awaitMore(1_000);
                limit.addRound(writers.longestWait());

                ClusterMember stopped = cluster.leader();
                stopped.stop();
                writers.awaitMore(1_000);
                limit.addRound(writers.longestWait());
                stopped.restart();
                writers.awaitMore(1_000);
            }
            System.out.println(writers.failed() + " calls failed");
            try (EtcdClient client = cluster.leader().connect()) {
                writers.finish(client);
            }
        }
        limit.check();
    }
}
