package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The links between the members fail. */
@Tag("slow")
class NetworkFaultsIT extends ScenarioTestBase {
    @RegisterExtension
    static final ClusterExtension CLUSTER =
            ClusterExtension.shared(cluster -> cluster.withProxies().start(3));

    @Override
    List<Scenario> scenarios() {
        return Scenarios.NETWORK_FAULTS;
    }
}
