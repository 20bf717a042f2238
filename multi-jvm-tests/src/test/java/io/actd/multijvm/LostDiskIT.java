package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.multijvm.server.SharedCluster;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.RangeRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A disk is lost or rolled back, and the member is restarted with its unchanged command line
 * (docs/operations/lost-disks.md). etcd loses acknowledged writes in some of these situations.
 *
 * <p>The tests share a cluster, and their order lets each damage the disk of an initial member, which has not been
 * replaced yet.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class LostDiskIT {
    private static final String WAITING = "waiting for other members";
    private static final ByteString FIRST_KEY = EtcdClient.bytes("acked");
    private static final ByteString END_OF_KEYS = EtcdClient.bytes("ackee");

    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster(owner -> Members.start(owner, 3));

    @RegisterExtension
    final Servers servers = new Servers();

    private Members<ServerProcess> cluster;
    private ServerProcess m1;
    private ServerProcess m2;
    private ServerProcess m3;

    @BeforeEach
    void threeMembers() {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd loses acknowledged writes here");
        cluster = SHARED.members();
        m1 = cluster.member(0);
        m2 = cluster.member(1);
        m3 = cluster.member(2);
        cluster.members().forEach(LostDiskIT::awaitThreeVoters);
        m1.callUntilDone(
                KVGrpc.getDeleteRangeMethod(),
                DeleteRangeRequest.newBuilder()
                        .setKey(FIRST_KEY)
                        .setRangeEnd(END_OF_KEYS)
                        .build());
        cluster.awaitEqualHashes();
    }

    /** A member that an earlier test has replaced is a learner at first. */
    private static void awaitThreeVoters(ServerProcess member) {
        var request = MemberListRequest.newBuilder().setLinearizable(true).build();
        Await.pollSlowly("three voters at " + member, () -> member.tryCall(ClusterGrpc.getMemberListMethod(), request)
                .filter(list -> list.getMembersCount() == 3)
                .filter(list -> list.getMembersList().stream().noneMatch(Member::getIsLearner)));
    }

    @Test
    @Order(1)
    void diskLostWhileAnotherIsDown_noAcknowledgedWriteIsLost() {
        m2.kill9();
        put(m1, 50);
        m1.kill9();
        m3.kill9();
        loseDisk(m3);

        m2.relaunch();
        m3.relaunch();
        m3.log().await(WAITING, Await.TIMEOUT);
        assertNotServing(m2);
        assertNotServing(m3);

        m1.relaunch();
        cluster.members().forEach(ServerProcess::awaitReady);
        cluster.members().forEach(member -> assertEquals(50, count(member), member.name()));
        cluster.awaitEqualHashes();
    }

    @Test
    @Order(2)
    void diskRolledBack_isReplaced() throws IOException {
        put(m1, 10);
        m2.kill9();
        Path image = copyOfDisk(m2);
        m2.restart();
        put(m1, 100);
        cluster.awaitEqualHashes();

        m2.kill9();
        restoreImage(image, m2);
        m2.relaunch();
        assertCaughtUp(m2, 100);
        m2.log().await("rolled back to an earlier state", Await.TIMEOUT);
    }

    private Path copyOfDisk(ServerProcess member) throws IOException {
        Path copy = servers.newDirectory().resolve("copy");
        copy(member.config().dataDir(), copy);
        return copy;
    }

    private static void restoreImage(Path image, ServerProcess member) throws IOException {
        loseDisk(member);
        copy(image, member.config().dataDir());
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
    }

    /** Asserts that the member serves, has this many keys, and has the same data as its peers. */
    private void assertCaughtUp(ServerProcess member, int keyCount) {
        member.awaitReady();
        assertEquals(keyCount, count(member));
        cluster.awaitEqualHashes();
    }

    private static void put(ServerProcess at, int count) {
        for (int i = 0; i < count; i++) at.put("acked" + i, "value");
    }

    private static void loseDisk(ServerProcess member) {
        Servers.delete(member.config().dataDir());
    }

    private static void assertNotServing(ServerProcess member) {
        assertFalse(
                serves(member),
                () -> member.name() + " serves:\n" + member.log().tail(20));
    }

    private static boolean serves(ServerProcess member) {
        try (EtcdClient client = EtcdClient.connect(member.endpoint(), Duration.ofSeconds(1))) {
            client.put("served", "by " + member.name());
            return true;
        } catch (StatusRuntimeException rejected) {
            return false;
        }
    }

    private static long count(ServerProcess member) {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(FIRST_KEY)
                .setRangeEnd(END_OF_KEYS)
                .setCountOnly(true)
                .build();
        try (EtcdClient client = member.connect()) {
            return Await.retry("count", () -> client.call(KVGrpc.getRangeMethod(), all))
                    .getCount();
        }
    }
}
