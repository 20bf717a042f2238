package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Members with a short log in memory are killed, stopped, paused and replaced. */
@Tag("slow")
class ProcessFaultsIT extends ScenarioTestBase {
    @RegisterExtension
    static final ClusterExtension CLUSTER =
            ClusterExtension.shared(cluster -> cluster.withSyncDelay(Duration.ofSeconds(2))
                    .start(3, "--snapshot-count=500", "--snapshot-catchup-entries=100"));

    @Override
    List<Scenario> scenarios() {
        return Scenarios.PROCESS_FAULTS;
    }
}
