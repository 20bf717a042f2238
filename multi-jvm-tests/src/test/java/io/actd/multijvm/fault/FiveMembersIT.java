package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Two of five members have a fault at the same time. */
@Tag("slow")
class FiveMembersIT extends ScenarioTestBase {
    @RegisterExtension
    static final ClusterExtension CLUSTER =
            ClusterExtension.shared(cluster -> cluster.withProxies().start(5));

    @Override
    List<Scenario> scenarios() {
        return Scenarios.TWO_FAULTS;
    }
}
