package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.testkit.TestSize;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Random members are killed as soon as writes succeed again, often while they still recover. */
@Tag("slow")
class RepeatedKillsIT {
    /** A member is killed after at most this many batches of a snapshot. */
    private static final int MAX_BATCHES = TestSize.of(1, 6);

    /** A batch has about 4 MiB, so a snapshot has more than {@link #MAX_BATCHES}. */
    private static final int STORE_MEBIBYTES = TestSize.of(10, 36);

    /** Fewer than are written before the first kill, so that an empty member receives a snapshot. */
    private static final int CATCH_UP_ENTRIES = TestSize.of(20, 100);

    /** Clients without a pause would take the processors from the members that start. */
    private static final Duration THINK_TIME = Duration.ofMillis(40);

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.perTest();

    // Writes need only a majority, so the third member is often killed again while it recovers.
    @Test
    void randomMembersKilledAsSoonAsWritesSucceed_keepAcknowledgedWrites(FaultCluster cluster) {
        Load load = cluster.start(3, "--snapshot-count=500", "--snapshot-catchup-entries=" + CATCH_UP_ENTRIES)
                .lightLoad(THINK_TIME)
                .putLargeValues(STORE_MEBIBYTES)
                .checkLeaseExpiry();
        var random = cluster.random();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            for (int j = 0; j < TestSize.of(1, 8); j++) killSome(cluster, load);
            var inCheckpoint = cluster.member(random.nextInt(3));
            inCheckpoint.kill();
            // A checkpoint of a small store has one step, and the next one begins only seconds later.
            inCheckpoint.relaunchAndKillInCheckpoint(TestSize.of(1, 2 + random.nextInt(3)));
            cluster.members().forEach(ClusterMember::awaitReady);
            // The first member has moved, and could not rejoin with an empty disk at an unrecorded address.
            killInTransfer(cluster, cluster.member(1 + random.nextInt(2)));
        }
        Await.until("a member has started from a checkpoint", () -> {
            cluster.members().forEach(ClusterMember::awaitReady);
            if (cluster.timesLogged(ClusterMember.CHECKPOINT_LOADED) > 0) return true;
            killSome(cluster, load);
            return false;
        });
        load.awaitExtensionsUsed();
    }

    private static void killSome(FaultCluster cluster, Load load) {
        cluster.killAndLaunchSome();
        load.awaitWrites(1 + cluster.random().nextInt(TestSize.of(30, 100)));
    }

    private static void killInTransfer(FaultCluster cluster, ClusterMember member) {
        var sender = cluster.leader();
        member.kill();
        member.wipe();
        member.relaunchAndKillInTransfer(1 + cluster.random().nextInt(MAX_BATCHES));
        if (sender != member && cluster.random().nextBoolean()) {
            sender.kill();
            sender.relaunch();
        }
        member.log().await(ClusterMember.TRANSFER_RESUMED, Await.TIMEOUT);
        member.awaitReplaced();
    }
}
