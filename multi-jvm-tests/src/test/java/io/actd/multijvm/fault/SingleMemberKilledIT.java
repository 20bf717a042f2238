package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.testkit.fault.Scenarios;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The one fault test that is short enough for the tests without a tag. */
class SingleMemberKilledIT {
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.perTest();

    // spec P-8, R-9, W-30
    @Test
    void killedOnce_losesNoWrite(FaultCluster cluster) {
        cluster.start(1).load().awaitWrites(700);
        cluster.play(Scenarios.SINGLE_MEMBER_KILLED);
    }
}
