package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.nio.file.Files;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class DiskLostIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // docs/operations/lost-disks.md
    @Test
    void diskLostUnderLoad_memberVotesAgainWithoutOperator() {
        Load load = cluster.start(3).load();
        SplittableRandom random = new SplittableRandom(FaultCluster.seed());

        for (int i = 0; i < FaultCluster.times(3); i++) {
            List<ClusterMember> members = cluster.members();
            ClusterMember hit = members.get(random.nextInt(members.size()));
            hit.loseDisk();
            load.awaitWrites(200);
        }
    }

    @Test
    void membersKilledWhileLostDiskIsReplaced_memberVotesAgainWithoutOperator() {
        Load load = cluster.start(3).load();
        SplittableRandom random = new SplittableRandom(FaultCluster.seed());
        for (int i = 0; i < FaultCluster.times(3); i++) {
            ClusterMember leader = cluster.leader();
            ClusterMember lost = cluster.followers().get(random.nextInt(2));
            lost.kill();
            lost.wipe();
            lost.relaunch();
            Await.until(lost + " has a WAL", () -> Files.exists(lost.config().walDir()));
            load.awaitWrites(1 + random.nextInt(200));
            var killed =
                    List.of(List.of(leader), List.of(lost), cluster.members()).get(i % 3);
            killed.forEach(ClusterMember::kill);
            cluster.restartAll();
            lost.awaitReplaced();
            load.awaitWrites(100);
        }
    }
}
