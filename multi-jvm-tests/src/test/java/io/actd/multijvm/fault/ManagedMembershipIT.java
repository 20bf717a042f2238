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

    // At full size, no original member is left.
    @Test
    void votersKilledOneByOne_newProcessesTakeOver(FaultCluster cluster) {
        var managed = settled(cluster, SHORT_GRACE, Duration.ofSeconds(15));
        Load load = cluster.lightLoad(THINK_TIME);
        var originals = new ArrayList<>(cluster.members());

        for (int i = 0; i < TestSize.of(1, 5); i++) {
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

        managed.awaitMembers(cluster.members().stream().map(ClusterMember::name).toArray(String[]::new));
    }

    // go-dqlite#267
    @Test
    void zoneLostAndRestored_regainsItsVoteAndSurvivesFurtherKills(FaultCluster cluster) {
        var managed = settled(cluster, SHORT_GRACE, LONG_GRACE);
        Load load = cluster.lightLoad(THINK_TIME).checkLeaseExpiry();

        for (int i = 0; i < FaultCluster.times(1); i++) {
            managed.zone("a").forEach(ClusterMember::kill);
            managed.awaitVotersIn("b", "b", "c");
            TestCounters.add("replicas promoted", 1);
            load.awaitWrites(20);
            managed.zone("a").forEach(ClusterMember::relaunch);
            // A restart takes about as long as the grace period, so members are also killed while a vote moves.
            for (int j = 0; j < TestSize.of(1, 4); j++) {
                cluster.killAndLaunchSome();
                load.awaitWrites(1 + cluster.random().nextInt(50));
            }
            managed.awaitHealthy().awaitVotersIn("a", "b", "c");
        }
        load.awaitExtensionsUsed();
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
        for (ClusterMember member :
                TestSize.of(managed.voters().subList(0, 1), cluster.members().reversed())) {
            managed.awaitCaughtUp(); // a voter that stops while another one lags hands over its vote
            member.stop();
            load.awaitWrites(20);
            member.restart();
        }
        assertEquals(List.of(), managed.awaitHealthy().eventsAfter(before));
    }
}
