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
}
