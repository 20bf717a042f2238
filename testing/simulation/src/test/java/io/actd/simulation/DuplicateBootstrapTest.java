package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.SecondCluster;
import io.actd.simulation.cluster.SimulatedNetwork;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two clusters with the same cluster ID meet, and only one that was bootstrapped by mistake may stop (ADR 8). */
@Tag("slow")
class DuplicateBootstrapTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @Test
    void disksWereCopiedBeforeTheBootstrap_theLaterClusterStops() {
        try (var first = new OperatedCluster(1, true, 3)) {
            first.hosts.forEach(Host::start);
            first.runFor(1); // the disks have their identities, and the members still listen for a cluster
            var second = SecondCluster.fromCopiedDisks(first.hosts, first.queue);
            first.awaitAllReady();
            first.runFor(10);

            second.meetFirst();
            first.runFor(10);
            assertTrue(second.stop());
            assertFalse(first.hosts.stream().anyMatch(Host::wasSuperseded));
        }
    }

    @Test
    void leftoverClusterRunsWhileAStandbyIsSeededAgain_theStandbyContinues() {
        try (var clusters = new StandbyClusters(1, 1, 1, false)) {
            var source = clusters.source.getFirst();
            var member = clusters.standby.getFirst();
            source.start();
            member.start();
            clusters.await("the first copy", TIMEOUT, () -> isFollowing(member));
            var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key"));
            clusters.call(source, put.build()).join();
            clusters.await("the key", TIMEOUT, () -> StandbyClusters.revisionOf(clusters.standby) > 1);
            startLeftover(clusters, member);
            assertFalse(member.wasSuperseded(), "stopped while it had keys");

            var reseed = StandbyChangeRequest.newBuilder().setAction(Action.RESEED);
            clusters.call(member, reseed.build()).join();
            clusters.link.cutOff.add(member); // keeps its store empty
            clusters.runFor(Duration.ofSeconds(20));
            assertFalse(member.wasSuperseded(), "stopped after it had discarded its keys");
            clusters.link.cutOff.clear();
            clusters.await("the second copy", TIMEOUT, () -> isFollowing(member));
        }
    }

    private static boolean isFollowing(Host member) {
        var api = member.api();
        return api != null && StandbyClusters.stateOf(api).getPhase() == Phase.FOLLOWING;
    }

    /** Starts the survivor of a recovery that has the cluster ID of this member, and lets it find the member. */
    private static void startLeftover(StandbyClusters clusters, Host member) {
        var network = new SimulatedNetwork(clusters.queue, clusters.random.split(), message -> {});
        var leftover = new Host(
                member.config(),
                null,
                network,
                clusters.queue,
                clusters.random.split(),
                new Host.Listener() {},
                clusters.standby);
        leftover.setAddresses(leftover.addresses().movedTo("http://leftover:2380"));
        var alone = leftover.addresses().discovering(List.of());
        leftover.setAddresses(alone);
        leftover.start();
        clusters.await("its bootstrap", TIMEOUT, leftover::isLeader);
        leftover.stop(Host.ExitCause.KILLED);
        leftover.setAddresses(alone.discovering(null));
        leftover.startAsNewCluster();
        clusters.await("its recovery", TIMEOUT, leftover::isLeader);
        clusters.standby.add(leftover);
        clusters.runFor(Duration.ofSeconds(5));
    }
}
