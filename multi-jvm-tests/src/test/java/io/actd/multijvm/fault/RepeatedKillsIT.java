package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.report.TestCounters;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class RepeatedKillsIT {
    /** Enough for a checkpoint of the key index, and for a snapshot of several batches. */
    private static final int STORE_MEBIBYTES = 36;

    /** Clients without a pause would take the processors from the members that start. */
    private static final Duration THINK_TIME = Duration.ofMillis(40);

    private final Random random = new Random(FaultCluster.seed());

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // Writes need only a majority, so the third member is often killed again while it recovers.
    @Test
    void randomMembersKilledAsSoonAsWritesSucceed_keepAcknowledgedWrites() {
        Load load = cluster.start(3, "--snapshot-count=500", "--snapshot-catchup-entries=100")
                .lightLoad(THINK_TIME)
                .putLargeValues(STORE_MEBIBYTES)
                .checkLeaseExpiry();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            for (int j = 0; j < 8; j++) {
                killAndLaunchSome();
                load.awaitWrites(1 + random.nextInt(100));
            }
            killInCheckpoint(cluster.member(random.nextInt(3)));
            cluster.members().forEach(ClusterMember::awaitReady);
            // The first member has moved, and could not rejoin with an empty disk at an unrecorded address.
            killInTransfer(cluster.member(1 + random.nextInt(2)));
        }
        assertTrue(cluster.timesLogged(ClusterMember.CHECKPOINT_LOADED) > 0, "no member has started from a checkpoint");
        load.awaitExtensionsUsed();
    }

    // A restart takes about as long as the grace period, so members are also killed while a vote moves.
    @Test
    void randomVotersAndReplicasKilled_keepAcknowledgedWritesAndThreeVoters() {
        var managed = cluster.managed(5, "--voter-grace-period=3s").start();
        Load load = cluster.lightLoad(THINK_TIME).checkLeaseExpiry();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            var voters = managed.voters();
            var replaced = voters.get(random.nextInt(voters.size()));
            replaced.kill();
            managed.awaitHealthy();
            TestCounters.add("replicas promoted", 1);
            replaced.relaunch();
            for (int j = 0; j < 4; j++) {
                killAndLaunchSome();
                load.awaitWrites(1 + random.nextInt(50));
            }
            managed.awaitHealthy();
        }
        load.awaitExtensionsUsed();
    }

    // Each member has another damaged value, so every value keeps an intact copy.
    @Test
    void damagedSlowAndDistantMembersKilled_keepAcknowledgedWrites() throws IOException {
        Load load = cluster.withProxies().start(3).lightLoad(THINK_TIME).putLargeValues(3);
        var keys = List.of("/large/0", "/large/1", "/large/2");
        var values = keys.stream().map(cluster.member(0)::get).toList();
        cluster.members().forEach(member -> member.restartWithSyncDelay(Duration.ofSeconds(1)));
        for (int i = 0; i < FaultCluster.times(2); i++) {
            var slow = cluster.member(random.nextInt(3));
            slow.slowDisk();
            cluster.narrowLinks(cluster.member(random.nextInt(3)), Duration.ofMillis(40), 5_000_000);
            for (int j = 0; j < 3; j++) {
                var killed = killSome();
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

    private void killInCheckpoint(ClusterMember member) {
        member.kill();
        member.relaunchAndKillInCheckpoint(2 + random.nextInt(3));
    }

    private void killInTransfer(ClusterMember member) {
        var sender = cluster.leader();
        member.kill();
        member.wipe();
        member.relaunchAndKillInTransfer(1 + random.nextInt(6));
        if (sender != member && random.nextBoolean()) {
            sender.kill();
            sender.relaunch();
        }
        member.log().await(ClusterMember.TRANSFER_RESUMED, Await.TIMEOUT);
        member.awaitReplaced();
    }

    /** The first member always returns at a new peer address. */
    private void killAndLaunchSome() {
        for (var member : killSome()) {
            if (member == cluster.member(0)) member.relaunchAtNewAddress();
            else member.relaunch();
        }
    }

    private List<ClusterMember> killSome() {
        var members = new ArrayList<>(cluster.members());
        Collections.shuffle(members, random);
        var killed = members.subList(0, 1 + random.nextInt(members.size()));
        killed.forEach(ClusterMember::kill);
        return killed;
    }
}
