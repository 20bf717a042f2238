package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DowntimeLimit;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class DiskSlowIT {
    private static final Duration SYNC = Duration.ofSeconds(2);
    private static final Duration SAMPLE = Duration.ofSeconds(FaultCluster.times(6));
    private static final int TRIES = 3;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // Until the leader transfers leadership, only its own syncs and lease grants are slow: it applies a grant after its
    // own sync, which starts after the previous sync.
    @Test
    void slowLeaderDisk_transfersLeadershipAndKeepsThroughput() {
        Load load = cluster.start(3).load();
        ClusterMember slow = cluster.followers().get(0);
        slow.restartWithSyncDelay(SYNC);
        load.allowLeaseExpiryDelay(SYNC.multipliedBy(2));
        DowntimeLimit limit = DowntimeLimit.leadershipMovesWithin(Duration.ofSeconds(3));
        double best = 0;
        for (int i = 0;
                i < TRIES && (best < 0.25 || limit.needsAnotherRound(i));
                i++) { // other load on this host may also slow down a sample
            best = Math.max(best, whileSlow(load, slow, limit));
        }
        // Clients that waited for a slow sync at each write would be a hundred times slower.
        assertTrue(best >= 0.25, "writes a second at best " + best + " of those before");
        limit.check();
    }

    private double whileSlow(Load load, ClusterMember slow, DowntimeLimit limit) {
        cluster.moveLeader(slow);
        double usual = load.writesPerSecond("DiskSlowIT, before", SAMPLE);
        long begin = System.nanoTime();
        slow.slowDisk();
        double slowly = load.writesPerSecond("DiskSlowIT, slow", SAMPLE);
        cluster.awaitOtherLeader(slow);
        limit.addRound(load.timeUntilNewLeader(begin));
        slow.fastDisk();
        load.awaitWrites(200);
        return slowly / usual;
    }
}
