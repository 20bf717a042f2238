package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.report.TestCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("soak")
class RepeatedKillsIT {
    private final Random random = new Random(FaultCluster.seed());

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // Writes need only a majority, so the third member is often killed again while it recovers.
    @Test
    void randomMembersKilledAsSoonAsWritesSucceed_keepAcknowledgedWrites() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(10); i++) {
            killAndLaunchSome();
            load.awaitWrites(1 + random.nextInt(500));
        }
        cluster.members().forEach(ClusterMember::awaitReady);
        load.awaitExtensionsUsed();
    }

    // A restart takes about as long as the grace period, so members are also killed while a vote moves.
    @Test
    void randomVotersAndReplicasKilled_keepAcknowledgedWritesAndThreeVoters() {
        var managed = cluster.managed(5, "--voter-grace-period=3s").start();
        Load load = cluster.lightLoad(Duration.ofMillis(20));
        for (int i = 0; i < FaultCluster.times(1); i++) {
            var voters = managed.voters();
            var replaced = voters.get(random.nextInt(voters.size()));
            replaced.kill();
            managed.awaitHealthy();
            TestCounters.add("replicas promoted", 1);
            replaced.relaunch();
            for (int j = 0; j < 4; j++) {
                killAndLaunchSome();
                load.awaitWrites(1 + random.nextInt(100));
            }
            managed.awaitHealthy();
        }
        load.awaitExtensionsUsed();
    }

    private void killAndLaunchSome() {
        var members = new ArrayList<>(cluster.members());
        Collections.shuffle(members, random);
        var killed = members.subList(0, 1 + random.nextInt(members.size()));
        killed.forEach(ClusterMember::kill);
        killed.forEach(ClusterMember::relaunch);
    }
}
