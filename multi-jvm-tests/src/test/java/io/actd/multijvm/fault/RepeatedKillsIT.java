package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Random members are killed as soon as writes succeed again, often while they still recover. */
@Tag("slow")
class RepeatedKillsIT {
    /** Enough for a checkpoint of the key index, and for a snapshot of several batches. */
    private static final int STORE_MEBIBYTES = 36;

    /** Clients without a pause would take the processors from the members that start. */
    private static final Duration THINK_TIME = Duration.ofMillis(40);

    private static final Duration SYNC_DELAY = Duration.ofSeconds(1);

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.perTest();

    // Writes need only a majority, so the third member is often killed again while it recovers.
    @Test
    void randomMembersKilledAsSoonAsWritesSucceed_keepAcknowledgedWrites(FaultCluster cluster) {
        Load load = cluster.start(3, "--snapshot-count=500", "--snapshot-catchup-entries=100")
                .lightLoad(THINK_TIME)
                .putLargeValues(STORE_MEBIBYTES)
                .checkLeaseExpiry();
        var random = cluster.random();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            for (int j = 0; j < TestSize.of(3, 8); j++) {
                cluster.killAndLaunchSome();
                load.awaitWrites(1 + random.nextInt(100));
            }
            var inCheckpoint = cluster.member(random.nextInt(3));
            inCheckpoint.kill();
            inCheckpoint.relaunchAndKillInCheckpoint(2 + random.nextInt(3));
            cluster.members().forEach(ClusterMember::awaitReady);
            // The first member has moved, and could not rejoin with an empty disk at an unrecorded address.
            killInTransfer(cluster, cluster.member(1 + random.nextInt(2)));
        }
        assertTrue(cluster.timesLogged(ClusterMember.CHECKPOINT_LOADED) > 0, "no member has started from a checkpoint");
        load.awaitExtensionsUsed();
    }

    // Each member has another damaged value, so every value keeps an intact copy.
    @Test
    void damagedSlowAndDistantMembersKilled_keepAcknowledgedWrites(FaultCluster cluster) throws IOException {
        Load load = cluster.withProxies()
                .withSyncDelay(SYNC_DELAY)
                .start(3)
                .lightLoad(THINK_TIME)
                .putLargeValues(3);
        var keys = List.of("/large/0", "/large/1", "/large/2");
        var values = keys.stream().map(cluster.member(0)::get).toList();
        // A member that stops has flushed the values to its store.
        cluster.stopAtOnce(cluster.members());
        cluster.restartAll();
        var random = cluster.random();
        for (int i = 0; i < FaultCluster.times(TestSize.of(1, 2)); i++) {
            var slow = cluster.member(random.nextInt(3));
            slow.slowDisk(SYNC_DELAY);
            cluster.narrowLinks(cluster.member(random.nextInt(3)), Duration.ofMillis(40), 5_000_000);
            for (int j = 0; j < TestSize.of(2, 3); j++) {
                var killed = cluster.killSome();
                for (var member : killed) {
                    member.flipBitInValue(keys.get(cluster.members().indexOf(member)), 100 + random.nextInt(1_000_000));
                }
                killed.forEach(ClusterMember::relaunch);
                load.awaitWrites(1 + random.nextInt(30));
            }
            for (var member : cluster.members()) {
                member.awaitReady();
                assertTrue(values.equals(keys.stream().map(member::get).toList()), member + " has the same values");
            }
            slow.fastDisk();
            cluster.heal();
        }
        assertTrue(cluster.timesLogged("found damaged records") > 0, "no member has found the damage");
    }

    private static void killInTransfer(FaultCluster cluster, ClusterMember member) {
        var sender = cluster.leader();
        member.kill();
        member.wipe();
        member.relaunchAndKillInTransfer(1 + cluster.random().nextInt(6));
        if (sender != member && cluster.random().nextBoolean()) {
            sender.kill();
            sender.relaunch();
        }
        member.log().await(ClusterMember.TRANSFER_RESUMED, Await.TIMEOUT);
        member.awaitReplaced();
    }
}
