package io.actd.multijvm.fault;

import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.cluster.TimeBound;
import io.actd.multijvm.load.Writers;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class HandoverIT {
    private static final int CLIENTS = 50;

    @RegisterExtension
    final Cluster cluster = new Cluster().direct().alone();

    // thesis §3.10, spec OP-62
    @Test
    void leaderMovedOrStopped_noClientWaitsLong_andNoWriteIsDoneTwice() {
        cluster.start(3);
        TimeBound bound = TimeBound.writesAreBackWithin(Duration.ofSeconds(1));
        try (Writers writers = new Writers(CLIENTS, cluster.members())) {
            writers.awaitMore(1_000);
            for (int i = 0; i < Cluster.times(3); i++) {
                writers.longestWait();
                cluster.moveLeader(cluster.followers().get(i % 2));
                writers.awaitMore(1_000);
                bound.took(writers.longestWait());

                Member stopped = cluster.leader();
                stopped.stop();
                writers.awaitMore(1_000);
                bound.took(writers.longestWait());
                stopped.restart();
                writers.awaitMore(1_000);
            }
            System.out.println(writers.failed() + " calls failed");
            try (EtcdClient client = cluster.leader().connect()) {
                writers.finish(client);
            }
        }
        bound.check();
    }
}
