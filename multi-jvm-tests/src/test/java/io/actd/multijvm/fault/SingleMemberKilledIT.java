package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The one fault test that is short enough for the fast tier. */
class SingleMemberKilledIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void killedOnce_losesNoWrite() {
        Load load = cluster.start(1).load().awaitWrites(700);

        cluster.killAll();
        cluster.restartAll();

        load.awaitWrites(300);
    }
}
