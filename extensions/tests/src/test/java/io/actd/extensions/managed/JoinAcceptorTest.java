package io.actd.extensions.managed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.cluster.TestCluster;
import io.actd.actors.cluster.TestMember;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.ManualClock;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.protocol.join.JoinRejection;
import io.actd.protocol.join.JoinRejection.Kind;
import io.actd.protocol.join.JoinRequest;
import io.actd.protocol.join.ProcessFlags;
import io.actd.statemachine.cluster.ClusterTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends join requests to the leader of three members. The acceptor's clock stands still unless a test advances it. */
@Tag("slow")
class JoinAcceptorTest {
    private final ManualClock clock = new ManualClock();
    private final JoinAcceptor acceptor =
            new JoinAcceptor(flags("leader", 0).build(), clock, TestCluster.ELECTION_TIMEOUT);
    private TestCluster cluster;

    @BeforeEach
    void start(@TempDir Path dir) {
        var settings = MembershipSettings.newBuilder()
                .setVoters(3)
                .setVoterGraceMillis(600_000)
                .setReplicaGraceMillis(600_000);
        cluster = ManagedTestCluster.start(dir, settings.build(), true, CorruptionCheckSettings.NONE);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static ProcessFlags.Builder flags(String name, int address) {
        return ProcessFlags.newBuilder()
                .setName(name)
                .addPeerUrls(TestCluster.urlOf(address))
                .setVoters(3)
                .setServerVersion(ServerVersion.CURRENT.toString())
                .setReplaceLostDisks(true);
    }

    private JoinRejection request(ProcessFlags.Builder flags, long disk, String... unreachedUrls) {
        var leader = cluster.leader().api();
        var join = JoinRequest.newBuilder()
                .setIncarnation(leader.disk().incarnation().id())
                .setFlags(flags)
                .setDisk(disk)
                .addAllUnreachedUrls(List.of(unreachedUrls));
        return Objects.requireNonNullElse(acceptor.onRequest(join.build(), leader), JoinRejection.getDefaultInstance());
    }

    private ClusterTable table() {
        return cluster.leader().api().state().members();
    }

    private void join(ProcessFlags.Builder flags, long disk) {
        TestCluster.await("joined", () -> {
            request(flags, disk);
            return table().find(disk) != null;
        });
    }

    @Test
    void unfitProcesses_areRejected() {
        assertEquals(Kind.CONNECTED, request(flags("m1", 4), 4).getKind());
        assertEquals(
                Kind.CONNECTED, request(flags("m4", 2), 4, TestCluster.urlOf(2)).getKind());
        assertTrue(
                request(flags("m4", 4), 4, TestCluster.urlOf(4)).getReason().contains("no other member has reached"));
        for (var flags : List.of(flags("m4", 4).setVoters(5), flags("m4", 4).setLeaderZone("b"))) {
            var rejection = request(flags, 4);
            assertEquals(Kind.TEMPORARY, rejection.getKind());
            assertTrue(rejection.getReason().startsWith("conflicting settings"), rejection::toString);
        }
        for (var flags : List.of(
                flags("m4", 4).setServerVersion("3.6.0"),
                flags("m4", 4).setServerVersion("?"),
                flags("m4", 4).clearPeerUrls(),
                flags("m4", 4).addPeerUrls("nonsense"),
                flags("", 4),
                flags("x".repeat(254), 4))) {
            assertEquals(Kind.PERMANENT, request(flags, 4).getKind(), flags::toString);
        }
        assertEquals(3, table().all().size());
    }

    @Test
    void hundredsOfProcessesWithOneName_addOneEntry() {
        var before = cluster.leader().api().status();
        for (long disk = 100; disk < 600; disk++) request(flags("m4", 4), disk);
        join(flags("m4", 4), 100);
        for (long disk = 100; disk < 600; disk++) request(flags("m4", 4), disk);
        TestMember.ok(cluster.leader().put("after", ""));
        cluster.assertAllEqual();
        var after = cluster.leader().api().status();
        assertTrue(after.commitIndex() - before.commitIndex() <= 2 + after.term() - before.term());
    }

    @Test
    void urlOfADisconnectedVoter_isTakenWithoutItsVote() {
        var voter = cluster.follower();
        voter.stop();
        join(flags("m4", (int) voter.id), 4);
        assertTrue(table().membership().isVoter(voter.id));
    }

    @Test
    void reachedAtTheUrlOfAConnectedVoter_takesOnlyTheReachedUrl() {
        var voter = cluster.follower();
        var flags = flags("m4", (int) voter.id).addPeerUrls(TestCluster.urlOf(9));
        TestCluster.await("joined", () -> {
            request(flags, 4, TestCluster.urlOf(9));
            return table().find(4) != null;
        });
        assertEquals(
                List.of(TestCluster.urlOf((int) voter.id)),
                Objects.requireNonNull(table().find(4)).getPeerURLsList());
        assertTrue(table().membership().isVoter(voter.id));
    }

    @Test
    void nameAndUrlOfTwoDisconnectedMembers_replacesTheOneWithTheName() {
        join(flags("m4", 4), 4);
        join(flags("m5", 5), 5);
        clock.advance(Duration.ofMinutes(1));
        TestCluster.await("refused without replacement", () -> {
            var refusal = request(flags("m4", 5).setReplaceLostDisks(false), 6);
            return refusal.getKind() == Kind.PERMANENT && refusal.getReason().endsWith("--replace-lost-disks is false");
        });

        join(flags("m4", 5), 6);
        assertTrue(table().wasRemoved(4));
        assertEquals(0, Objects.requireNonNull(table().find(5)).getPeerURLsCount());
        TestCluster.await(
                "the old disk is rejected", () -> request(flags("m4", 4), 4).getKind() == Kind.DISK_USED);
    }
}
