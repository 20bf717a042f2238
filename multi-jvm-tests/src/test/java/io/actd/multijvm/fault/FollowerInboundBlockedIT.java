package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class FollowerInboundBlockedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // thesis §9.6 (pre-vote): however often the follower requests votes, the term does not increase
    @Test
    void followerInboundBlocked_leaderStaysAndWritesContinue() {
        Load load = cluster.start(3).load();
        assertTrue(cluster.staysLeader(cluster.leader(), () -> {
            cluster.isolateInbound(cluster.followers().get(0));
            load.runFor(Duration.ofSeconds(4)).awaitWrites(200);
            cluster.heal();
            load.awaitWrites(200);
        }));
    }
}
