package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Each member has a network stack of its own, and runs with the launcher's own JVM options. */
@Tag("slow")
class NetworkNamespacesIT extends ScenarioTestBase {
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(
            cluster -> cluster.inNetworkNamespaces().withDefaultJvmOptions().start(3));

    @Override
    List<Scenario> scenarios() {
        return List.of(Scenarios.LEADER_UNPLUGGED, Scenarios.LEADER_KILLED);
    }
}
