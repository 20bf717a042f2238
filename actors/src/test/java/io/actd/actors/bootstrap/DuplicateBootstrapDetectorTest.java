package io.actd.actors.bootstrap;

import static io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence.LIVE_CLUSTER;
import static io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence.NONE;
import static io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence.STALE_PEER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Each test changes one fact of a wiped first member that meets its running cluster. */
class DuplicateBootstrapDetectorTest {
    private static final String URL = "http://a:2380";

    private Incarnation own = new Incarnation(11, 2_000, Map.of(1L, 11L));
    private Set<Long> voters = Set.of(1L);
    private Duration age = Duration.ofSeconds(5);
    private long otherClusterId = 7;
    private Incarnation other = new Incarnation(10, 1_000, Map.of(1L, 10L));
    private String urlInOther = URL;
    private long diskInOther = 10;
    private boolean hasLeader = true;
    private boolean expected;
    private long uptimeSeconds = 1;
    private long responderId = 2;

    private Evidence evidence() {
        var member = Member.newBuilder().setID(1).addPeerURLs(urlInOther).build();
        var cluster = new ClusterDescription(otherClusterId, "", List.of(member), other, Map.of(1L, diskInOther));
        return new DuplicateBootstrapDetector(7, own, 11, voters, Set.of(URL), age)
                .evidence(response(cluster), expected);
    }

    @Test
    void peerHasLeader_isLiveAtAnyAge() {
        age = Duration.ofDays(30);
        assertEquals(LIVE_CLUSTER, evidence());
    }

    @Test
    void peerWithoutALeader_isLiveOnlyIfItRanDuringARecentBootstrap() {
        hasLeader = false;
        assertEquals(STALE_PEER, evidence());
        uptimeSeconds = Duration.ofDays(1).toSeconds();
        assertEquals(LIVE_CLUSTER, evidence());
        age = DuplicateBootstrapDetector.RECENT;
        assertEquals(STALE_PEER, evidence());
    }

    /** Each initial member has its own time for the bootstrap, and keeps it when a standby is seeded again. */
    @Test
    void anotherIncarnationOfTheSameBootstrap_provesNothing() {
        other = new Incarnation(12, own.sinceMillis() - 1, own.initialDisks());
        assertEquals(NONE, evidence());
    }

    @Test
    void anotherClusterId_provesNothing() {
        otherClusterId = 8;
        assertEquals(NONE, evidence());
    }

    @Test
    void anotherClusterIdAfterARecovery_countsOnlyIfTheSurvivorExpectsThisMember() {
        otherClusterId = 8;
        other = Incarnation.forced(5, 1_000);
        assertEquals(NONE, evidence());
        expected = true;
        assertEquals(STALE_PEER, evidence());
    }

    @Test
    void clusterThatHasRemovedThisMember_provesNothing() {
        urlInOther = "http://b:2380";
        assertEquals(NONE, evidence());
    }

    @Test
    void forcedOrRestoredIncarnation_neverStops() {
        own = Incarnation.forced(5, 2_000);
        assertEquals(NONE, evidence());
    }

    private ClusterInfoResponse response(ClusterDescription cluster) {
        return cluster.toResponse()
                .setMemberId(responderId)
                .setHasLeader(hasLeader)
                .setUptimeSeconds(uptimeSeconds)
                .build();
    }

    @Test
    void recoveryAfterTheBootstrap_stopsOnlyAMemberWithoutWrites() {
        other = Incarnation.forced(5, 3_000);
        urlInOther = "http://b:2380";
        assertEquals(STALE_PEER, evidence());
    }

    @Test
    void copyOfThisMemberIsForcedIntoANewCluster_stopsOnlyAMemberWithoutWrites() {
        other = Incarnation.forced(5, 3_000);
        assertEquals(LIVE_CLUSTER, evidence());
        responderId = 1;
        assertEquals(STALE_PEER, evidence());
        other = Incarnation.forced(5, 1_000);
        assertEquals(LIVE_CLUSTER, evidence());
    }

    @Test
    void clusterThatHasGrown_neverStops() {
        voters = Set.of(1L, 2L);
        assertEquals(NONE, evidence());
    }

    @Test
    void urlsWereOnlyAdded_countOnlyForOlderIncarnation() {
        diskInOther = 0;
        assertEquals(LIVE_CLUSTER, evidence());
        other = new Incarnation(5, 3_000, Map.of(2L, 12L));
        assertEquals(NONE, evidence());
    }
}
