package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests members whose disk silently returns wrong data (docs/operations/lost-disks.md). */
@Tag("rotating")
class CorruptStoreIT {
    private static final String KEY = "balance";

    @RegisterExtension
    final Servers servers = new Servers();

    @Test
    void divergentValue_memberIsReportedAndRepairedFromPeers() throws IOException {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD, "in etcd the operator has to replace the member");
        Members<ServerProcess> cluster =
                Members.start(servers, 3, "--feature-gates=CompactHashCheck=true", "--compact-hash-check-time=100ms");
        ServerProcess corrupt = cluster.follower();
        String id = Long.toHexString(corrupt.id());
        long revision = corrupt.put(KEY, "100").getHeader().getRevision();
        cluster.awaitEqualHashes();

        corrupt.terminate();
        change(corrupt.config().dataDir().resolve("member").resolve("snap"), "999");
        corrupt.restart();

        try (EtcdClient client = corrupt.connect()) {
            awaitLocalRead(client, "999");
            client.compact(revision);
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

    @ParameterizedTest
    @ValueSource(strings = {"--corrupt-check-time=1s", "--feature-gates=InitialCorruptCheck=true"})
    void periodicOrInitialCheck_repairsWithoutCompaction(String flag) throws IOException {
        ServerProcess corrupt = stoppedFollower(flag);
        change(corrupt.config().dataDir().resolve("member/snap"), "999");
        try (EtcdClient client = corrupt.restart().connect()) {
            awaitLocalRead(client, "100");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void corruptTableWhileWalHasAllEntries_memberIsRepairedAndKeepsItsId(boolean hasNewestRevision) throws IOException {
        Assumptions.assumeTrue(System.getenv("ETCD_BACKEND") == null, "this is about the files of LevelDB");
        ServerProcess corrupted = stoppedFollower();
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

    private ServerProcess stoppedFollower(String... flags) {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD, "in etcd the operator has to replace the member");
        Members<ServerProcess> cluster = Members.start(servers, 3, flags);
        ServerProcess follower = cluster.follower();
        follower.put(KEY, "100");
        cluster.awaitEqualHashes();
        follower.terminate();
        return follower;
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
    private static void change(Path stores, String value) throws IOException {
        var environment = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(), new Failpoints());
        Path store;
        try (var directories = Files.list(stores)) {
            store = directories.filter(Files::isDirectory).findFirst().orElseThrow();
        }
        try (var engine = BackendFactory.NATIVE.open(store, environment);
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
