package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class FollowerInboundBlockedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster().withProxies();

    // The follower keeps requesting votes. The simulation checks that the leader stays nevertheless (thesis §9.6).
    @Test
    void followerInboundBlocked_writesContinue() {
        Load load = cluster.start(3).load();

        cluster.isolateInbound(cluster.follower());
        Await.elapse(Duration.ofSeconds(4));
        load.awaitWrites(200);
        cluster.heal();
        load.awaitWrites(200);
    }
}
