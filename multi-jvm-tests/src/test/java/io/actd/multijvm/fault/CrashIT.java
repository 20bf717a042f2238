package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.report.TestCounters;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The only member is killed under load, and again while it starts. */
@Tag("rotating")
class CrashIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // spec P-8, R-9, W-30, track record D2
    @Test
    void killedUnderLoad_losesNothingAndRepeatsNothing() {
        Load load = cluster.start(1).load();
        ClusterMember member = cluster.member(0);
        var random = new SplittableRandom(FaultCluster.seed());
        long startupNanos = Duration.ofSeconds(2).toNanos();

        for (int i = 0; i < FaultCluster.times(6); i++) {
            load.awaitWrites(20 + random.nextInt(150));
            member.kill();
            member.relaunch();
            Await.elapse(Duration.ofNanos(random.nextLong(startupNanos)));
            member.kill();
            TestCounters.add("killed while starting", 1);
            long begin = System.nanoTime();
            member.restart();
            startupNanos = System.nanoTime() - begin;
        }
    }
}
