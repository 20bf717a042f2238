package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Members with RocksDB have their own network stacks and disks. They lose their cable, their power or their disk. */
@Tag("slow")
class HostFaultsIT extends ScenarioTestBase {
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster ->
            cluster.inNetworkNamespaces().onPowerLossDisks().onRocksDb().start(3));

    @Override
    List<Scenario> scenarios() {
        return Stream.concat(Stream.of(Scenarios.LEADER_UNPLUGGED), Scenarios.DISK_FAULTS.stream())
                .toList();
    }

    @Override
    List<Scenario> sample() {
        return List.of(Scenarios.LEADER_UNPLUGGED, Scenarios.ALL_LOSE_POWER, Scenarios.LEADER_DISK_FAILS);
    }
}
