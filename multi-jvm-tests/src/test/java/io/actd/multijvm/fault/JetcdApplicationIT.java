package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * An application uses jetcd to write, read, watch all keys and hold leases, alongside the default clients, while one
 * member after another is killed, restarted or replaced.
 *
 * <p>After the test, {@link FaultCluster} checks the following:
 *
 * <ul>
 *   <li>No acknowledged write is lost: each acknowledged put of jetcd is in the log at its revision, and each of its
 *     reads shows all writes that completed before it ({@code RevisionOrderChecker}).
 *   <li>The watch has no gaps and no duplicates: the server sends every event from the revision that jetcd requested
 *     ({@code WatchChecker}), and jetcd delivers all events except those that it never requested
 *     ({@code JetcdApplication.problems}).
 *   <li>Leases do not expire early. They expire at most an election timeout and a second late, counted from the last
 *     renewal or leader change (spec L-6) and excluding the time in which no client could write ({@code LeaseChecker},
 *     {@code LeaseExpiryChecker}). The lease that jetcd keeps alive throughout still exists at the end
 *     ({@code JetcdApplication.finish}).
 *   <li>All members have the hash of the history that the clients saw ({@code FaultCluster.wrongHashes}).
 * </ul>
 */
@Isolated
@Tag("soak")
class JetcdApplicationIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void membersKilledRestartedAndReplaced_jetcdLosesNothing() {
        Load load = cluster.start(3).load().jetcd(cluster.endpoints());
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember killed = cluster.leader();
            killed.kill();
            load.awaitJetcd(20);
            killed.restart();
            cluster.moveLeader(killed);
            load.awaitJetcd(20);
            ClusterMember restarted = cluster.followers().get(0);
            restarted.stop();
            load.awaitJetcd(20);
            restarted.restart();
            ClusterMember wiped = cluster.followers().get(1);
            wiped.kill();
            cluster.remove(wiped);
            wiped.wipe();
            load.awaitJetcd(20);
            cluster.add(wiped);
            cluster.moveLeader(wiped);
            load.awaitJetcd(20);
        }
    }
}
