package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DowntimeLimit;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
@Tag("soak")
class DiskLostIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // docs/operations/lost-disks.md
    @Test
    void diskLostUnderLoad_memberVotesAgainWithoutOperator() {
        Load load = cluster.start(3).load().probe();
        SplittableRandom random = new SplittableRandom(FaultCluster.seed());
        DowntimeLimit writes = DowntimeLimit.writesAreBackWithin(Duration.ofSeconds(2));
        DowntimeLimit vote = DowntimeLimit.votesWithin(Duration.ofSeconds(10));
        for (int i = 0; i < FaultCluster.times(3); i++) {
            List<ClusterMember> members = cluster.members();
            ClusterMember hit = members.get(random.nextInt(members.size()));
            writes.measure(load, () -> vote.addRound(hit.loseDisk()));
        }
        writes.check();
        vote.check();
    }
}
