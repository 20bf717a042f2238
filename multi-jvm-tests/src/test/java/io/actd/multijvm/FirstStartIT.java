package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.testkit.TestSize;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A first start that is killed, or that has to wait for a peer, still leads to a member that serves. */
@Tag("slow")
class FirstStartIT {
    @RegisterExtension
    final Servers servers = new Servers();

    @BeforeEach
    void assumeActd() {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd's first start cannot always be repeated");
    }

    static List<String> failpoints() {
        return TestSize.of(
                List.of("wal-after-create-rename-before-dirsync"),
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
    void singleMemberKilledAtFailpoint_nextStartServesAndCanBeJoined(String failpoint) {
        ServerConfig config = servers.configure(ServerUnderTest.underTest());
        ServerProcess dying =
                servers.launch(config.withEnvironment(FailpointSchedule.environment(failpoint + "=halt")));
        assertEquals(ServerProcess.KILLED, dying.awaitExit(), failpoint);
        ServerProcess first = servers.launch(config).awaitReady();
        assertServes(first);
        assertJoiningMemberSaysWhyItWaitsAndKeepsTrying(first);
    }

    private void assertJoiningMemberSaysWhyItWaitsAndKeepsTrying(ServerProcess first) {
        ServerConfig config = servers.configure(ServerUnderTest.underTest());
        addLearner(first, config.peerUrl());
        first.pause();
        String cluster = "default=" + first.config().peerUrl() + ",m=" + config.peerUrl();
        ServerProcess joining = servers.launch(config.in(cluster, "m", "--initial-cluster-state", "existing"));
        joining.log().await(first.config().peerUrl() + ": connected, but no response;", Await.TIMEOUT);
        first.resume();
        joining.awaitReady();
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
}
