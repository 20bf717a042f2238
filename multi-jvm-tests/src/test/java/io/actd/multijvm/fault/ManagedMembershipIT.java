package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.cluster.ManagedCluster;
import io.actd.multijvm.report.TestCounters;
import io.actd.protocol.extension.MembershipEvent.Action;
import io.actd.protocol.extension.MembershipEvent.Cause;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Five identical processes with three voters in three zones, which no operator helps. */
@Tag("slow")
class ManagedMembershipIT {
    private static final Duration SHORT_GRACE = Duration.ofSeconds(3);
    private static final Duration LONG_GRACE = Duration.ofMinutes(30);
    private static final Duration THINK_TIME = Duration.ofMillis(100);

    // The replicas start first, so they must wait until the initial members have formed the cluster.
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster -> cluster.managed(10)
            .inZones("a", "b", "c", "a", "b")
            .launch("m4", "m5")
            .launch("m2", "m3")
            .launch("m1")
            .awaitHealthy());

    /** Returns the cluster once no vote has to move any more. */
    private static ManagedCluster settled(FaultCluster cluster, Duration voterGrace, Duration replicaGrace) {
        var managed = cluster.managed().setGracePeriods(voterGrace, replicaGrace);
        managed.awaitHealthy().awaitVotersIn("a", "b", "c");
        return managed;
    }

    @Test
    void votersKilledUntilNoOriginalMemberIsLeft_newProcessesTakeOver(FaultCluster cluster) {
        var managed = settled(cluster, SHORT_GRACE, Duration.ofSeconds(15));
        Load load = cluster.lightLoad(THINK_TIME);
        var originals = new ArrayList<>(cluster.members());
        while (!originals.isEmpty()) {
            // An original member stays a replica if it lags whenever a vote is free.
            var killed = managed.voters().stream()
                    .filter(originals::contains)
                    .findFirst()
                    .orElse(originals.getFirst());
            originals.remove(killed);
            killed.kill();
            managed.launchInPlaceOf(killed);
            managed.awaitHealthy();
            load.awaitWrites(20);
        }
        managed.awaitMembers("m6", "m7", "m8", "m9", "m10");
    }

    // go-dqlite#267
    @Test
    void zoneLostAndRestored_regainsItsVote(FaultCluster cluster) {
        var managed = settled(cluster, SHORT_GRACE, LONG_GRACE);
        Load load = cluster.lightLoad(THINK_TIME);
        managed.zone("a").forEach(ClusterMember::kill);
        managed.awaitVotersIn("b", "b", "c");
        load.awaitWrites(20);
        cluster.restartAll();
        managed.awaitVotersIn("a", "b", "c");
        managed.zone("b").forEach(ClusterMember::kill);
        load.awaitWrites(20);
    }

    // bitnami/charts#6251
    @Test
    void twoVotersStoppedAtOnce_quorumRemainsAndTheyReturnWithTheirDisks(FaultCluster cluster) {
        var managed = settled(cluster, LONG_GRACE, LONG_GRACE);
        Load load = cluster.lightLoad(THINK_TIME);
        long before = managed.version();
        cluster.stopAtOnce(managed.voters().subList(0, 2));
        load.awaitWrites(50);
        cluster.restartAll();
        var events = managed.awaitHealthy().eventsAfter(before);
        assertTrue(events.stream().anyMatch(event -> event.getCause() == Cause.STOPPING), events::toString);
        assertTrue(events.stream().noneMatch(event -> event.getAction() == Action.JOIN), events::toString);
    }

    // consul#8118
    @Test
    void rollingRestart_changesNoMembership(FaultCluster cluster) {
        var managed = settled(cluster, LONG_GRACE, LONG_GRACE);
        Load load = cluster.lightLoad(THINK_TIME);
        long before = managed.version();
        for (ClusterMember member : cluster.members().reversed()) {
            managed.awaitCaughtUp(); // a voter that stops while another one lags hands over its vote
            member.stop();
            load.awaitWrites(20);
            member.restart();
        }
        assertEquals(List.of(), managed.awaitHealthy().eventsAfter(before));
    }

    // A restart takes about as long as the grace period, so members are also killed while a vote moves.
    @Test
    void randomVotersAndReplicasKilled_keepAcknowledgedWritesAndThreeVoters(FaultCluster cluster) {
        var managed = settled(cluster, SHORT_GRACE, LONG_GRACE);
        Load load = cluster.lightLoad(THINK_TIME).checkLeaseExpiry();
        var random = cluster.random();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            var voters = managed.voters();
            var replaced = voters.get(random.nextInt(voters.size()));
            replaced.kill();
            managed.awaitHealthy();
            TestCounters.add("replicas promoted", 1);
            replaced.relaunch();
            for (int j = 0; j < TestSize.of(2, 4); j++) {
                cluster.killAndLaunchSome();
                load.awaitWrites(1 + random.nextInt(50));
            }
            managed.awaitHealthy();
        }
        load.awaitExtensionsUsed();
    }
}
