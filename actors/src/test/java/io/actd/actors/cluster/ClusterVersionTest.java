package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberChange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.extension.UndoRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cluster version (spec OP-53, MT-17). */
@Tag("slow")
class ClusterVersionTest {
    @TempDir
    Path dir;

    private static void awaitVersion(TestCluster cluster, String version) {
        cluster.awaitAll(
                version,
                m -> m.isReady() && version.equals(m.api().state().members().clusterVersion()));
    }

    @Test
    void olderMember_holdsVersionBackUntilUpgraded() {
        try (var cluster = TestCluster.ofVersions(dir, "3.6.0", "3.6.4", "3.5.1")) {
            cluster.all().forEach(TestMember::start);
            awaitVersion(cluster, "3.5.0");
            cluster.member(3).stop();
            ok(cluster.leader().put("k", "without it"));
            assertEquals("3.5.0", cluster.leader().api().state().members().clusterVersion());

            cluster.startAs(3, "3.6.0");
            awaitVersion(cluster, "3.6.0");
        }
    }

    /**
     * A stopped member may return with an older version, as here. It would not understand its peers' newer messages.
     */
    @Test
    void disconnectedMember_holdsVersionBack() {
        var now = ServerVersion.CURRENT.toString();
        try (var cluster = TestCluster.ofVersions(dir, now, "3.6.0", now)) {
            cluster.all().forEach(TestMember::start);
            awaitVersion(cluster, "3.6.0");
            cluster.member(3).stop();
            cluster.member(2).stop();
            cluster.startAs(2, now);
            awaitVersion(cluster, "3.6.0");
            ok(cluster.leader().put("k", "without it"));
            var ofActd = cluster.leader().propose(entry -> entry.setUndo(UndoRequest.getDefaultInstance()));
            assertEquals(Outcome.failure(EtcdError.NOT_CAPABLE), ofActd.join());
            cluster.startAs(3, "3.6.0");
            awaitVersion(cluster, "3.6.0");

            cluster.member(3).stop();
            cluster.startAs(3, now);
            cluster.awaitAll("upgraded", m -> m.api().state().members().allows(Feature.EXTENSIONS));
        }
    }

    @Test
    void memberNeverSeen_keepsLowestVersionUntilItStarts() {
        try (var cluster = TestCluster.ofVersions(dir, "3.6.0", "3.6.0", "3.6.0")) {
            cluster.member(1).start();
            cluster.member(2).start();
            awaitVersion(cluster, "3.0.0");
            cluster.member(3).start();
            awaitVersion(cluster, "3.6.0");
        }
    }

    @Test
    void memberAddedButNotStarted_doesNotLowerVersion() {
        try (var cluster = TestCluster.ofThree(dir)) {
            awaitVersion(cluster, "3.7.0");
            var url = List.of(TestCluster.urlOf(4));
            var added = io.actd.protocol.api.Member.newBuilder().setID(4).addAllPeerURLs(url);
            ok(cluster.leader()
                    .change(new MemberChange.Add(added.setIsLearner(true).build())));
            var before = cluster.leader();
            ok(before.transferTo(cluster.follower().id));
            ok(cluster.leader().put("k", "v"));
            awaitVersion(cluster, "3.7.0");
        }
    }

    @Test
    void serverOlderThanItsCluster_doesNotStart() {
        try (var cluster = TestCluster.ofThree(dir)) {
            awaitVersion(cluster, "3.7.0");
            cluster.member(2).stop();
            var older = cluster.startAs(2, "3.5.0");
            var rejected = assertThrows(CompletionException.class, older::api);
            assertTrue(
                    rejected.getMessage()
                            .contains("invalid downgrade; server version is lower than determined cluster version"),
                    rejected::getMessage);
        }
    }
}
