package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class FiveMembersIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster().withProxies();

    private enum Fault {
        KILL,
        LOSE_DISK,
        PAUSE,
        PARTITION
    }

    @Test
    void faultsOfLeaderAndFollowerAtOnce_writesContinue() {
        Load load = cluster.start(5).load();
        var random = new Random(FaultCluster.seed());
        for (int i = 0; i < FaultCluster.times(4); i++) {
            var followers = cluster.followers();
            var pair = List.of(cluster.leader(), followers.get(random.nextInt(followers.size())));
            var recoveries = new ArrayList<Runnable>();
            for (var member : pair) {
                recoveries.add(inject(Fault.values()[random.nextInt(Fault.values().length)], member));
            }
            load.awaitWrites(300);
            pair.stream().filter(member -> !member.isAlive()).forEach(ClusterMember::relaunch);
            load.awaitWrites(100);
            cluster.heal();
            recoveries.forEach(Runnable::run);
            load.awaitWrites(100);
        }
    }

    /** Returns the step that ends the fault and waits for the member. */
    private Runnable inject(Fault fault, ClusterMember member) {
        switch (fault) {
            case KILL -> member.kill();
            case LOSE_DISK -> {
                member.kill();
                member.wipe();
                return member::awaitReplaced;
            }
            case PAUSE -> {
                member.pause();
                return member::resume;
            }
            case PARTITION -> cluster.partition(member);
        }
        return member::awaitReady;
    }
}
