package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.protocol.extension.MembershipEvent.Action;
import io.actd.protocol.extension.MembershipEvent.Cause;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Five identical processes with three voters are stopped and started again. No operator helps them. */
@Tag("rotating")
class ManagedRestartIT {
    private static final String LONG_GRACE = "--voter-grace-period=30m";
    private static final Duration THINK_TIME = Duration.ofMillis(100);

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // bitnami/charts#6251
    @Test
    void twoVotersStoppedAtOnce_quorumRemainsAndTheyReturnWithTheirDisks() {
        var managed = cluster.managed(5, LONG_GRACE).start();
        Load load = cluster.lightLoad(THINK_TIME);
        int before = managed.events().size();

        cluster.stopAtOnce(managed.voters().subList(0, 2));
        load.awaitWrites(50);
        cluster.restartAll();

        var events = managed.awaitHealthy().events().stream().skip(before).toList();
        assertTrue(events.stream().anyMatch(event -> event.getCause() == Cause.STOPPING), events::toString);
        assertTrue(events.stream().noneMatch(event -> event.getAction() == Action.JOIN), events::toString);
    }

    // consul#8118
    @Test
    void rollingRestart_changesNoMembership() {
        var managed = cluster.managed(5, LONG_GRACE).start();
        Load load = cluster.lightLoad(THINK_TIME);
        int before = managed.events().size();

        for (ClusterMember member : cluster.members().reversed()) {
            managed.awaitCaughtUp(); // a voter that stops while another one lags hands over its vote
            member.stop();
            load.awaitWrites(20);
            member.restart();
        }

        var events = managed.awaitHealthy().events();
        assertEquals(List.of(), events.subList(before, events.size()));
    }
}
