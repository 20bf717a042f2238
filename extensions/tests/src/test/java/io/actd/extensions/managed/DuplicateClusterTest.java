package io.actd.extensions.managed;

import static io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence.LIVE_CLUSTER;
import static io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence.NONE;
import static io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence.STALE_PEER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.ServerVersion;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Each test changes one fact of a new cluster that meets an older one. Neither has its initial members any more. */
class DuplicateClusterTest {
    private Incarnation own = new Incarnation(11, 2_000, Map.of(1L, 11L));
    private Duration age = Duration.ofSeconds(5);
    private long otherClusterId = 7;
    private Incarnation other = new Incarnation(10, 1_000, Map.of(1L, 10L));
    private long uptimeSeconds = 1;
    private ServerVersion version = ServerVersion.CURRENT;

    private Evidence evidence() {
        var response = new ClusterDescription(otherClusterId, version.toString(), List.of(), other, Map.of())
                .toResponse()
                .setHasLeader(true)
                .setUptimeSeconds(uptimeSeconds);
        var detector = new DuplicateBootstrapDetector(7, own, 11, Set.of(4L, 5L, 6L), Set.of("http://a:2380"), age);
        return ManagedRunningRules.evidence(detector, response.build());
    }

    @Test
    void twoBootstraps_onlyTheLaterOneStops() {
        assertEquals(LIVE_CLUSTER, evidence());
        other = new Incarnation(10, 3_000, Map.of(1L, 10L));
        assertEquals(NONE, evidence());
        own = Incarnation.forced(5, 4_000);
        assertEquals(NONE, evidence());
    }

    @Test
    void recoveryAfterTheBootstrap_stopsOnlyAMemberWithoutWrites() {
        other = Incarnation.forced(5, 3_000);
        assertEquals(STALE_PEER, evidence());
    }

    @Test
    void oldDisksStartedBesideAnEstablishedCluster_doNotStopIt() {
        age = Duration.ofDays(1);
        uptimeSeconds = 60;
        assertEquals(STALE_PEER, evidence());
        uptimeSeconds = age.toSeconds() + 60;
        assertEquals(LIVE_CLUSTER, evidence());
    }

    /** Each initial member has its own time for the bootstrap, and keeps it when a standby is seeded again. */
    @Test
    void anotherIncarnationOfTheSameBootstrap_provesNothing() {
        other = new Incarnation(own.id(), own.sinceMillis() - 1, own.initialDisks()).afterReset(12);
        assertEquals(NONE, evidence());
        own = own.afterReset(12).afterReset(13);
        assertEquals(NONE, evidence());
    }

    @Test
    void bootstrapsFromCopiedDisks_theLaterOneStopsEvenAfterAReset() {
        other = new Incarnation(12, 1_000, own.initialDisks());
        assertEquals(LIVE_CLUSTER, evidence());
        other = other.afterReset(13);
        assertEquals(LIVE_CLUSTER, evidence());
    }

    @Test
    void peerDoesNotRecordItsOriginYet_sameInitialDisksProveNothing() {
        version = ServerVersion.OLDEST_PEER;
        other = new Incarnation(12, own.sinceMillis() - 1, own.initialDisks());
        assertEquals(NONE, evidence());
    }

    @Test
    void anotherClusterId_provesNothing() {
        otherClusterId = 8;
        assertEquals(NONE, evidence());
    }
}
