package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import io.actd.protocol.extension.MembershipEvent.Action;
import io.actd.protocol.extension.MembershipEvent.Cause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** Five identical processes with three voters, which no operator helps. */
@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("slow")
@Isolated
class ManagedMembershipIT {
    private static final String SHORT_GRACE = "--voter-grace-period=3s";
    private static final String LONG_GRACE = "--voter-grace-period=30m";
    private static final Duration THINK_TIME = Duration.ofMillis(100);

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void votersKilledUntilNoOriginalMemberIsLeft_newProcessesTakeOver() {
        var managed = cluster.managed(10, SHORT_GRACE, "--replica-grace-period=15s");
        managed.launch("m4", "m5").launch("m2", "m3").launch("m1").awaitHealthy();
        Load load = cluster.load().thinkTime(THINK_TIME);
        var originals = new ArrayList<>(cluster.members());
        while (!originals.isEmpty()) {
            // An original member stays a replica if it lags whenever a vote is free.
            var killed = managed.voters().stream()
                    .filter(originals::contains)
                    .findFirst()
                    .orElse(originals.getFirst());
            originals.remove(killed);
            killed.kill();
            managed.launchInPlaceOf(killed);
            managed.awaitHealthy();
            load.awaitWrites(20);
        }
        managed.awaitMembers("m6", "m7", "m8", "m9", "m10");
    }

    // go-dqlite#267
    @Test
    void zoneLostAndRestored_regainsItsVote() {
        var managed = cluster.managed(5, SHORT_GRACE).inZones("a", "b", "c", "a", "b");
        managed.launch("m1", "m2", "m3").awaitHealthy().start();
        Load load = cluster.load().thinkTime(THINK_TIME);

        managed.zone("a").forEach(ClusterMember::kill);
        managed.awaitVotersIn("b", "b", "c");
        load.awaitWrites(20);
        cluster.restartAll();
        managed.awaitVotersIn("a", "b", "c");

        managed.zone("b").forEach(ClusterMember::kill);
        load.awaitWrites(20);
    }

    // bitnami/charts#6251
    @Test
    void twoVotersStoppedAtOnce_quorumRemainsAndTheyReturnWithTheirDisks() {
        var managed = cluster.managed(5, LONG_GRACE).start();
        Load load = cluster.load().thinkTime(THINK_TIME);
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
        Load load = cluster.load().thinkTime(THINK_TIME);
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
