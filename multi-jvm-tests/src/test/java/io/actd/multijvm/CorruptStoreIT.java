package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.SharedCluster;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests members whose disk silently returns wrong data (docs/operations/lost-disks.md). */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class CorruptStoreIT {
    private static final String KEY = "balance";

    /** It compares hashes only after a compaction, so the test that compacts is the last to use it. */
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster(owner ->
            Members.start(owner, 3, "--feature-gates=CompactHashCheck=true", "--compact-hash-check-time=100ms"));

    @BeforeEach
    void assumeActd() {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD, "in etcd the operator has to replace the member");
    }

    /** Each case needs a member that still has its first store and has written no table. */
    @ParameterizedTest
    @CsvSource({"0, true", "1, false"})
    @Order(1)
    void corruptTableWhileWalHasAllEntries_memberIsRepairedAndKeepsItsId(int index, boolean hasNewestRevision)
            throws IOException {
        Assumptions.assumeTrue(System.getenv("ETCD_BACKEND") == null, "this is about the files of LevelDB");
        ServerProcess corrupted = stopAsFollower(SHARED.members(), index);
        long id = corrupted.restart().id(); // a restart writes an SST file
        if (!hasNewestRevision) corrupted.put("later", "1");
        corrupted.terminate();
        var revisions = corrupted.config().dataDir().resolve("member/snap/db-0000000000000000/revisions");
        try (var tables = Files.newDirectoryStream(revisions, "*.sst")) {
            var table = tables.iterator().next();
            var content = Files.readAllBytes(table);
            content[content.length / 4] ^= 1;
            Files.write(table, content);
        }
        assertEquals("100", corrupted.restart().get(KEY));
        corrupted.log().await("checksum", Await.TIMEOUT);
        assertEquals(id, corrupted.id());
    }

    @Test
    @Order(2)
    void initialCheck_repairsWithoutCompaction() throws IOException {
        ServerProcess corrupt = stopAsFollower(SHARED.members(), 2);
        change(corrupt, "999");
        corrupt.relaunch(corrupt.config().with("--feature-gates=InitialCorruptCheck=true"));
        try (EtcdClient client = corrupt.awaitReady().connect()) {
            awaitLocalRead(client, "100");
        }
    }

    @Test
    @Order(3)
    void divergentValue_memberIsReportedAndRepairedFromPeers() throws IOException {
        Members<ServerProcess> cluster = SHARED.members();
        ServerProcess corrupt = stopAsFollower(cluster, 0);
        change(corrupt, "999");
        String id = Long.toHexString(corrupt.restart().id());

        try (EtcdClient client = corrupt.connect()) {
            awaitLocalRead(client, "999");
            client.compact(corrupt.awaitStatus().getHeader().getRevision());
            corrupt.log().await("local store is corrupt", Await.TIMEOUT);
            assertNotEquals("999", localRead(client));
            cluster.leader().put("meanwhile", "writes go on");
            awaitLocalRead(client, "100");
        }
        assertEquals("writes go on", corrupt.get("meanwhile"));
        cluster.awaitEqualHashes();
        String named = "the data of member " + id + " is corrupt";
        assertTrue(cluster.members().stream()
                .anyMatch(member ->
                        member.log().find(line -> line.contains(named)).isPresent()));
    }

    /** Puts the key and stops a member. That must be a follower, because a leader may stop without a last flush. */
    private static ServerProcess stopAsFollower(Members<ServerProcess> cluster, int index) {
        ServerProcess member = cluster.member(index);
        var transfer = MoveLeaderRequest.newBuilder()
                .setTargetID(cluster.member((index + 1) % 3).id())
                .build();
        Await.until(member + " is a follower", () -> {
            if (cluster.leader() != member) return true;
            member.tryCall(MaintenanceGrpc.getMoveLeaderMethod(), transfer);
            return false;
        });
        member.put(KEY, "100");
        cluster.awaitEqualHashes();
        Await.until("an earlier repair has left one store", () -> stores(member).size() == 1);
        member.terminate();
        return member;
    }

    private static List<Path> stores(ServerProcess member) {
        try (var files = Files.list(member.config().dataDir().resolve("member/snap"))) {
            return files.filter(Files::isDirectory).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void awaitLocalRead(EtcdClient client, String expected) {
        Await.until(expected, () -> expected.equals(localRead(client)));
    }

    /** The result of a serializable read of the key: its value, or the error text. */
    private static String localRead(EtcdClient client) {
        var local = RangeRequest.newBuilder().setKey(EtcdClient.bytes(KEY)).setSerializable(true);
        try {
            return client.call(KVGrpc.getRangeMethod(), local.build())
                    .getKvs(0)
                    .getValue()
                    .toStringUtf8();
        } catch (StatusRuntimeException rejected) {
            return String.valueOf(rejected.getStatus().getDescription());
        }
    }

    /** Changes the value of the key in the store of a stopped member. */
    private static void change(ServerProcess member, String value) throws IOException {
        var environment = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(), new Failpoints());
        try (var engine = BackendFactory.NATIVE.open(stores(member).getFirst(), environment);
                var records = engine.scan(Bucket.KEY, new byte[0], null)) {
            var changed = new WriteBatch();
            while (records.next()) {
                var keyValue = KeyValue.parseFrom(records.value());
                if (!keyValue.getKey().toStringUtf8().equals(KEY)) continue;
                var other = keyValue.toBuilder().setValue(EtcdClient.bytes(value));
                changed.put(Bucket.KEY, records.key(), other.build().toByteArray());
            }
            engine.write(changed, true);
        }
    }
}
