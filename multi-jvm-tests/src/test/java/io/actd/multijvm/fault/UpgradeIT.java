package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.load.Load;
import io.actd.multijvm.server.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class UpgradeIT {
    @RegisterExtension
    final Cluster cluster = new Cluster().ofAnEarlierBuild();

    // spec OP-53
    @Test
    void memberByMember_underLoad_andBackAsLongAsOneIsOld() {
        Load load = cluster.start(3).load().jetcd(cluster.endpoints());
        Member first = cluster.leader();
        become(Target.ACTD, first, load);
        cluster.moveLeader(first);
        for (Member other : cluster.followers()) {
            become(Target.ACTD, other, load);
            become(Target.EARLIER_ACTD, other, load);
            cluster.moveLeader(other);
        }
        for (Member other : cluster.members()) {
            if (other != first) {
                become(Target.ACTD, other, load);
            }
        }
        cluster.awaitVersion("3.7.0");
        load.awaitWrites(100);
        load.awaitLeasesEnded(3);
        first.stop();
        first.refusesToGoBack();
    }

    private static void become(Target build, Member member, Load load) {
        member.stop();
        load.awaitWrites(100);
        member.restartAs(build);
        load.awaitWrites(100);
    }
}
