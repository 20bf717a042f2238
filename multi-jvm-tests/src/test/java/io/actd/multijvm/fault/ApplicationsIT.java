package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.FaultCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clients that check their own results, instead of recording a history. */
@Tag("slow")
class ApplicationsIT {
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster -> cluster.start(3));

    @Test
    void thousandsOfForcedRetries_duplicatesOnlyWithoutIds(FaultCluster cluster) throws Exception {
        assertEquals(0, new ForcedRetries(cluster, true).countDuplicates());
        assertTrue(new ForcedRetries(cluster, false).countDuplicates() > 0);
    }

    @Test
    void membersKilledRestartedAndReplaced_watchAndLeaseOfJetcdSurvive(FaultCluster cluster) throws Exception {
        new JetcdApplication(cluster).run();
    }

    // track record W12
    @Test
    void tenthOfThousandsOfWatchersStall_allSeeEveryEventOnce(FaultCluster cluster) {
        StalledWatchers.run(cluster);
    }
}
