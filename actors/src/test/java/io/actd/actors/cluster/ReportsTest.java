package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.awaitResult;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.ServerVersion;
import io.actd.protocol.diagnosis.Observation;
import io.actd.protocol.extension.ClientActivityResponse;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The exchange of reports between members, and the cause of an election. */
@Tag("slow")
class ReportsTest {
    @TempDir
    Path dir;

    private static CompletableFuture<Observation> observe(TestMember observer, long id) {
        return observer.api().reports().observe(id).toCompletableFuture();
    }

    @Test
    void olderMember_isNotAsked() {
        var now = ServerVersion.CURRENT.toString();
        try (var cluster = TestCluster.ofVersions(dir, now, now, "3.6.0")) {
            cluster.all().forEach(TestMember::start);
            cluster.awaitAll("ready", TestMember::isReady);
            TestCluster.await(
                    "a report", () -> awaitResult(observe(cluster.member(1), 2)).hasResponded());
            TestCluster.await(
                    "connected", () -> cluster.member(1).api().connections().isConnected(3));
            assertEquals(Observation.NONE, awaitResult(observe(cluster.member(1), 3)));
        }
    }

    @Test
    void leaderIsCutOff_successorBlamesTheMissingHeartbeats() {
        try (var cluster = TestCluster.ofThree(dir)) {
            TestCluster.await(
                    "an election after a timeout",
                    () -> { // repeated if another election comes first
                        var old = cluster.leader();
                        cluster.isolate(old);
                        var successor = cluster.leaderAmong(cluster.without(old));
                        cluster.network.heal();
                        return successor.hasEvent(
                                "term " + successor.api().status().term() + ": no heartbeat from");
                    });
        }
    }

    @Test
    void reportFails_laterCallersGetANewOne() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var member = cluster.member(1);
            var history = member.api().events().history();
            history.bindActivity(() -> {
                throw new IllegalStateException("injected");
            });
            TestCluster.await("the failure", observe(member, 1)::isCompletedExceptionally);
            history.bindActivity(ClientActivityResponse::getDefaultInstance);
            TestCluster.await("a report", () -> observe(member, 1).state() == Future.State.SUCCESS);
        }
    }
}
