package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.cluster.ScrapedMetrics;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGetRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.testkit.TestSize;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A cluster of the previous release is upgraded member by member (spec OP-53). A member can be rolled back until the
 * last one is upgraded.
 */
@Tag("slow")
class UpgradeIT {
    private static final int WRITES = TestSize.of(15, 50);
    private static final String USER = "backup";
    private static final String RIGHT = "actd:backup";
    private static final String NOT_CAPABLE = "etcdserver: not capable";
    private static final AuthUserGrantRoleRequest GRANT =
            AuthUserGrantRoleRequest.newBuilder().setUser(USER).setRole(RIGHT).build();

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.perTest();

    @Test
    void rollingUpgradeUnderLoad_membersOfBothReleasesLeadAndFollow(FaultCluster cluster) {
        // With so short a log, an empty member receives a snapshot.
        Load load = cluster.withPreviousBuild()
                .start(3, "--snapshot-catchup-entries=5")
                .lightLoad(Duration.ofMillis(100));
        ClusterMember first = cluster.member(0);
        ClusterMember second = cluster.member(1);
        ClusterMember third = cluster.member(2);

        first.stop();
        first.wipe();
        first.restartAs(ServerUnderTest.ACTD);
        awaitSnapshot(first);
        load.awaitWrites(WRITES);

        cluster.moveLeader(first);
        addUser(first);
        assertRightIsRefused(first);
        load.awaitWrites(WRITES);
        switchBuild(ServerUnderTest.ACTD, second, load);
        third.loseDisk();
        awaitSnapshot(third);
        load.awaitWrites(WRITES);

        switchBuild(ServerUnderTest.PREVIOUS_ACTD, second, load);
        switchBuild(ServerUnderTest.ACTD, third, load);
        cluster.moveLeader(second);
        load.awaitWrites(WRITES);

        switchBuild(ServerUnderTest.ACTD, second, load);
        Await.until(
                "the cluster version rises", () -> cluster.members().stream().anyMatch(UpgradeIT::hasRaisedVersion));
        assertRightIsGranted(first);
        load.awaitWrites(WRITES);
        load.awaitExtensionsUsed();
    }

    // Only at full size are all members upgraded. Otherwise one is, and then leads the others.
    @Test
    void managedRollingUpgradeUnderLoad_keepsThreeVoters(FaultCluster cluster) {
        var managed = cluster.withPreviousBuild()
                .managed(TestSize.of(3, 4), "--voter-grace-period=30m")
                .start();
        Load load = cluster.lightLoad(Duration.ofMillis(100));

        for (ClusterMember member : cluster.members().reversed().subList(0, TestSize.of(1, 4))) {
            managed.awaitCaughtUp();
            switchBuild(ServerUnderTest.ACTD, member, load);
            managed.awaitHealthy();
        }
        cluster.moveLeader(managed.voters().stream()
                .filter(voter -> voter.config().target() == ServerUnderTest.ACTD)
                .findFirst()
                .orElseThrow());
        load.awaitWrites(WRITES);
        managed.awaitHealthy();

        managed.awaitMembers(cluster.members().stream().map(ClusterMember::name).toArray(String[]::new));
        load.awaitExtensionsUsed();
    }

    private static void switchBuild(ServerUnderTest build, ClusterMember member, Load load) {
        member.stop();
        member.restartAs(build);
        Await.pollSlowly(member + " passes /readyz", () -> Optional.of(member).filter(ScrapedMetrics::isReady));
        load.awaitWrites(WRITES);
    }

    private static void addUser(ClusterMember member) {
        var user = AuthUserAddRequest.newBuilder()
                .setName(USER)
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
        member.callUntilDone(AuthGrpc.getUserAddMethod(), user.build(), "user name already exists");
    }

    private static void assertRightIsRefused(ClusterMember member) {
        try (var client = member.connect()) {
            var error = assertThrows(
                    StatusRuntimeException.class,
                    () -> Await.retry(
                            "the grant is answered", () -> client.call(AuthGrpc.getUserGrantRoleMethod(), GRANT)));
            assertEquals(NOT_CAPABLE, error.getStatus().getDescription());
        }
        assertEquals(List.of(), roles(member));
    }

    private static void assertRightIsGranted(ClusterMember member) {
        member.callUntilDone(AuthGrpc.getUserGrantRoleMethod(), GRANT);
        assertEquals(List.of(RIGHT), roles(member));
    }

    private static List<String> roles(ClusterMember member) {
        var request = AuthUserGetRequest.newBuilder().setName(USER).build();
        try (var client = member.connect()) {
            return Await.retry("the user is read", () -> client.call(AuthGrpc.getUserGetMethod(), request))
                    .getRolesList();
        }
    }

    private static boolean hasRaisedVersion(ClusterMember member) {
        return member.log()
                .find(line ->
                        line.contains("updated cluster version") && line.contains(ServerVersion.CURRENT.toString()))
                .isPresent();
    }

    private static void awaitSnapshot(ClusterMember member) {
        member.log().await("applied snapshot", Await.TIMEOUT);
    }
}
