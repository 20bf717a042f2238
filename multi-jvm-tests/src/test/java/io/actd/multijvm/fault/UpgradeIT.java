package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.EtcdError;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.RoleQuota;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** A cluster of the previous release is upgraded member by member (spec OP-53). */
@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("slow")
@Isolated
class UpgradeIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int WRITES = 50;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster().withPreviousBuild().direct().dedicated();

    @Test
    void rollingUpgradeUnderLoad_isReversibleUntilComplete() {
        // With so short a log, an empty member receives a snapshot.
        Load load = cluster.start(3, "--snapshot-catchup-entries=5")
                .load()
                .thinkTime(Duration.ofMillis(100))
                .allowLeaseExpiryDelay(Duration.ofSeconds(30));
        ClusterMember first = cluster.members().get(0);
        ClusterMember second = cluster.members().get(1);
        ClusterMember third = cluster.members().get(2);

        first.stop();
        first.wipe();
        first.restartAs(ServerUnderTest.ACTD);
        awaitSnapshot(first);
        load.awaitWrites(WRITES);

        cluster.moveLeader(first);
        load.awaitWrites(WRITES);
        switchBuild(ServerUnderTest.ACTD, second, load);
        third.loseDisk();
        awaitSnapshot(third);
        load.awaitWrites(WRITES);
        awaitNewCommand(first, EtcdError.NOT_CAPABLE.text());

        switchBuild(ServerUnderTest.PREVIOUS_ACTD, second, load);
        switchBuild(ServerUnderTest.ACTD, third, load);
        cluster.moveLeader(second);
        load.awaitWrites(WRITES);

        switchBuild(ServerUnderTest.ACTD, second, load);
        cluster.members().forEach(member -> awaitNewCommand(member, "OK"));
        load.awaitWrites(WRITES).awaitLeasesExpired(3);
        first.stop();
        first.assertDowngradeRejected();
    }

    private static void switchBuild(ServerUnderTest build, ClusterMember member, Load load) {
        member.stop();
        member.restartAs(build);
        load.awaitWrites(WRITES);
    }

    private static void awaitSnapshot(ClusterMember member) {
        member.process().log().await("applied snapshot", TIMEOUT);
    }

    /** Sends a command that the previous release does not know, until it has this outcome. */
    private static void awaitNewCommand(ClusterMember member, String outcome) {
        var request = QuotaSetRequest.newBuilder()
                .setRoleQuota(RoleQuota.newBuilder().setRole("none"))
                .build();
        Await.pollSlowly(member + " responds " + outcome, TIMEOUT, () -> {
            try (var client = EtcdClient.connect(member.process().endpoint(), TIMEOUT)) {
                client.call(ExtensionGrpc.getQuotaSetMethod(), request);
                return Optional.of("OK").filter(outcome::equals);
            } catch (StatusRuntimeException e) {
                return Optional.ofNullable(e.getStatus().getDescription()).filter(outcome::equals);
            }
        });
    }
}
