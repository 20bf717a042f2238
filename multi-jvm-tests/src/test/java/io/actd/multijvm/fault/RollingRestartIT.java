package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class RollingRestartIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // jetcd's watch and leases survive the restart of every member
    @Test
    void eachMemberRestarted_watchAndLeaseLiveOn() {
        Load load = cluster.start(3).load().jetcd(cluster.endpoints());
        for (int i = 0; i < Cluster.times(1); i++) {
            for (Member member : cluster.members()) {
                member.stop();
                load.awaitWrites(100);
                member.restart();
                load.awaitWrites(100);
            }
        }
    }
}
