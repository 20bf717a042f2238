package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class RepeatedKillsIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // Writes need only a majority, so the third member is often killed again while it recovers.
    @Test
    void randomMembersKilledAsSoonAsWritesSucceed_keepAcknowledgedWrites() {
        Load load = cluster.start(3).load();
        var random = new Random(FaultCluster.seed());
        var members = new ArrayList<>(cluster.members());
        for (int i = 0; i < FaultCluster.times(10); i++) {
            Collections.shuffle(members, random);
            var killed = members.subList(0, 1 + random.nextInt(members.size()));
            killed.forEach(ClusterMember::kill);
            killed.forEach(ClusterMember::launch);
            load.awaitWrites(1 + random.nextInt(500));
        }
        members.forEach(ClusterMember::awaitReady);
    }
}
