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
class DiskErrorsIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    @Test
    void diskOfTheLeaderFails_itEndsWithTheReason_theOthersGoOn_andItComesBack() {
        Load load = cluster.onDisksThatForget().start(3).load();
        for (int i = 0; i < Cluster.times(1); i++) {
            Member ill = cluster.leader();
            ill.diskErrors();
            load.awaitWrites(200);
            ill.diskIsWell();
            ill.restart();
            load.awaitWrites(200);
        }
    }
}
