package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.multijvm.server.SharedCluster;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A member that is killed at any point of its first start must serve after a restart with the same command line. The
 * kill times are spread over the whole startup, and the full size tries many more of them.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class FirstStartIT {
    /** How long a single member needs to start, or 0 until it has been measured. */
    private static long measuredStartupNanos;

    /** The member that others join. */
    @RegisterExtension
    static final SharedCluster FIRST = new SharedCluster(FirstStartIT::startWithShortLog);

    @RegisterExtension
    final Servers servers = new Servers();

    @BeforeEach
    void assumeActd() {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd's first start cannot always be repeated");
    }

    @Test
    void singleMemberKilledAtAnyMoment_nextStartServes() {
        long wholeNanos = startupNanos();
        int moments = TestSize.of(1, 40);
        for (int i = 0; i < moments; i++) {
            ServerProcess member = servers.launch(servers.configure(ServerUnderTest.underTest()));
            killAfter(member, wholeNanos * (2 * i + 1) / (2 * moments));
            assertServes(member.restart());
            servers.closeAll();
        }
    }

    static List<String> failpoints() {
        return TestSize.of(
                List.of("wal-after-create-rename-before-dirsync", "backend-after-revisions"),
                List.of(
                        "wal-before-create-rename",
                        "wal-after-create-rename-before-dirsync",
                        "wal-after-write-again-before-sync",
                        "backend-before-flush",
                        "backend-after-revisions",
                        "backend-after-flush"));
    }

    @ParameterizedTest
    @MethodSource("failpoints")
    void singleMemberKilledAtFailpoint_nextStartServes(String failpoint) {
        ServerConfig config = servers.configure(ServerUnderTest.underTest());
        ServerProcess dying =
                servers.launch(config.withEnvironment(FailpointSchedule.environment(failpoint + "=halt")));
        assertEquals(ServerProcess.KILLED, dying.awaitExit(), failpoint);
        assertServes(servers.launch(config).awaitReady());
    }

    @Test
    void initialMemberKilledAtAnyMoment_clusterBootstraps() {
        long wholeNanos = startupNanos() * 2; // several at once take longer
        int size = TestSize.of(2, 3);
        int moments = TestSize.of(1, 10);
        for (int i = 0; i < moments; i++) {
            var configs = servers.configureCluster(ServerUnderTest.ACTD, size);
            var cluster = new Members<>(configs.stream().map(servers::launch).toList());
            ServerProcess killed = cluster.member(i % size);
            killAfter(killed, wholeNanos * (2 * i + 1) / (2 * moments));
            killed.relaunch();
            cluster.members().forEach(ServerProcess::awaitReady);
            cluster.members().forEach(FirstStartIT::assertServes);
            servers.closeAll();
        }
    }

    /** The joining member always receives a snapshot, because the first member's log is compacted. */
    @Test
    @Order(1)
    void joiningMemberKilledAtAnyMoment_joinsAndVotes() {
        long wholeNanos = startupNanos();
        ServerProcess first = FIRST.members().member(0);
        for (int i = 0; i < 50; i++) first.put("key" + i, "value");
        int moments = TestSize.of(1, 10);
        for (int i = 0; i < moments; i++) {
            ServerConfig config = servers.configure(ServerUnderTest.underTest());
            long id = addLearner(first, config.peerUrl());
            String cluster = "default=" + first.config().peerUrl() + ",m" + i + "=" + config.peerUrl();
            ServerProcess joining = servers.launch(config.in(cluster, "m" + i, "--initial-cluster-state", "existing"));
            killAfter(joining, wholeNanos * (2 * i + 1) / (2 * moments));
            joining.restart();
            promote(first, id);
            joining.kill9(); // it is a voter now, but may not know it yet
            assertServes(joining.restart());
            Members.awaitEqualHashes(List.of(first, joining));
            remove(first, id);
            joining.awaitExit();
        }
    }

    @Test
    @Order(2)
    void peerDoesNotRespond_joiningMemberSaysWhyAndKeepsTrying() {
        ServerProcess first = FIRST.members().member(0);
        ServerConfig config = servers.configure(ServerUnderTest.underTest());
        addLearner(first, config.peerUrl());
        first.pause();
        String cluster = "default=" + first.config().peerUrl() + ",m=" + config.peerUrl();
        ServerProcess joining = servers.launch(config.in(cluster, "m", "--initial-cluster-state", "existing"));
        joining.log().await(first.config().peerUrl() + ": connected, but no response;", Await.TIMEOUT);
        first.resume();
        joining.awaitReady();
        FIRST.discard();
    }

    private static Members<ServerProcess> startWithShortLog(Servers owner) {
        long startNanos = System.nanoTime();
        var member = owner.start("--snapshot-count=5", "--snapshot-catchup-entries=5");
        measuredStartupNanos = System.nanoTime() - startNanos;
        return new Members<>(List.of(member));
    }

    /** Only spreads the kills over the startup, so an inexact value makes no test fail. */
    private static long startupNanos() {
        if (measuredStartupNanos == 0) FIRST.members();
        return measuredStartupNanos;
    }

    private static void killAfter(ServerProcess starting, long nanos) {
        Await.elapse(Duration.ofNanos(nanos));
        starting.kill9();
    }

    private static void assertServes(ServerProcess member) {
        member.put("started", "again");
        assertEquals("again", member.get("started"));
    }

    private static long addLearner(ServerProcess at, String peerUrl) {
        MemberAddRequest request = MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl)
                .setIsLearner(true)
                .build();
        try (EtcdClient client = at.connect()) {
            return client.call(ClusterGrpc.getMemberAddMethod(), request)
                    .getMember()
                    .getID();
        }
    }

    private static void promote(ServerProcess at, long id) {
        MemberPromoteRequest request =
                MemberPromoteRequest.newBuilder().setID(id).build();
        at.callUntilDone(ClusterGrpc.getMemberPromoteMethod(), request, "can only promote a learner member");
    }

    private static void remove(ServerProcess at, long id) {
        MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
        at.callUntilDone(ClusterGrpc.getMemberRemoveMethod(), request, "member not found");
    }
}
