package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * A program uses jetcd to write, read, watch all keys and hold leases, beside the usual clients, while one member after
 * another is killed, restarted or replaced.
 *
 * <p>When the story ends, {@link FaultCluster} checks the following:
 *
 * <ul>
 *   <li>No acknowledged write is lost: each acknowledged put of jetcd is in the log at its revision, and each of its reads
 *       shows all writes that were complete before it ({@code RevisionOrderChecker}).
 *   <li>The watch has no gaps and no duplicates: the server sends every event from the revision that jetcd asked for
 *       ({@code WatchChecker}), and jetcd delivers all events except those for which it never asked
 *       ({@code JetcdApplication.problems}).
 *   <li>Leases do not end early. They end at most an election timeout and a second late, counted from the last renewal or
 *       change of leader (spec L-6), without the time in which no client could write ({@code LeaseView.wrong},
 *       {@code LeaseView.late}, {@code Verdict}). The lease that jetcd keeps alive all the time exists at the end
 *       ({@code JetcdApplication.finish}).
 *   <li>All members have the same hash, which is that of the history that clients saw ({@code FaultCluster.wrongHashes}).
 * </ul>
 */
@Isolated
@Tag("soak")
class JetcdApplicationIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void killedRestartedWipedAndAddedAgain_leaderMoved_jetcdLosesNothing() {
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
