package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Five identical processes with three voters, which no operator helps. */
@Tag("rotating")
class ManagedMembershipIT {
    private static final String SHORT_GRACE = "--voter-grace-period=3s";
    private static final Duration THINK_TIME = Duration.ofMillis(100);

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void votersKilledUntilNoOriginalMemberIsLeft_newProcessesTakeOver() {
        var managed = cluster.managed(10, SHORT_GRACE, "--replica-grace-period=15s");
        managed.launch("m4", "m5").launch("m2", "m3").launch("m1").awaitHealthy();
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
    void zoneLostAndRestored_regainsItsVote() {
        var managed = cluster.managed(5, SHORT_GRACE).inZones("a", "b", "c", "a", "b");
        managed.launch("m1", "m2", "m3").awaitHealthy().start();
        Load load = cluster.lightLoad(THINK_TIME);

        managed.zone("a").forEach(ClusterMember::kill);
        managed.awaitVotersIn("b", "b", "c");
        load.awaitWrites(20);
        cluster.restartAll();
        managed.awaitVotersIn("a", "b", "c");

        managed.zone("b").forEach(ClusterMember::kill);
        load.awaitWrites(20);
    }
}
