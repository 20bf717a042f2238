package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.cluster.ManagedCluster;
import io.actd.protocol.extension.MembershipEvent.Action;
import io.actd.protocol.extension.MembershipEvent.Cause;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Five identical processes with three voters in three zones, which no operator helps. */
@Tag("slow")
@Tag("isolated")
class ManagedMembershipIT {
    private static final Duration SHORT_GRACE = Duration.ofSeconds(3);
    private static final Duration LONG_GRACE = Duration.ofMinutes(30);
    private static final Duration THINK_TIME = Duration.ofMillis(100);

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.perTest();

    @Test
    void votersStoppedAndKilled_clusterRepairsItself(FaultCluster cluster) {
        // The replicas start first, so they must wait until the initial members have formed the cluster.
        cluster.managed(10)
                .inZones("a", "b", "c", "a", "b")
                .launch("m4", "m5")
                .launch("m2", "m3")
                .launch("m1")
                .awaitHealthy();
        Load load = cluster.lightLoad(THINK_TIME);

        stopTwoVotersAtOnce(cluster, load);
        replaceKilledVoters(cluster, load);
    }

    /** Returns the cluster once no vote has to move any more. */
    private static ManagedCluster settled(FaultCluster cluster, Duration voterGrace, Duration replicaGrace) {
        var managed = cluster.managed().setGracePeriods(voterGrace, replicaGrace);
        managed.awaitHealthy().awaitVotersIn("a", "b", "c");
        return managed;
    }

    /** New processes take over. At full size, no original member is left. */
    private static void replaceKilledVoters(FaultCluster cluster, Load load) {
        var managed = settled(cluster, SHORT_GRACE, Duration.ofSeconds(15));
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

    /** The quorum remains, and the two return with their disks (bitnami/charts#6251). */
    private static void stopTwoVotersAtOnce(FaultCluster cluster, Load load) {
        var managed = settled(cluster, LONG_GRACE, LONG_GRACE);
        long before = managed.version();
        cluster.stopAtOnce(managed.voters().subList(0, 2));
        load.awaitWrites(TestSize.of(20, 50));
        cluster.restartAll();
        var events = managed.awaitHealthy().eventsAfter(before);
        assertTrue(events.stream().anyMatch(event -> event.getCause() == Cause.STOPPING), events::toString);
        assertTrue(events.stream().noneMatch(event -> event.getAction() == Action.JOIN), events::toString);
    }
}
