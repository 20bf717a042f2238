package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.testkit.Etcd;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every step of {@code docs/operations/migration.md}, with the etcd version whose API actd serves. */
@Tag("slow")
class MigrationIT {
    private static final int KEYS_PER_TXN = 100;
    private static final long LEASE = 0x1234567890L;

    @RegisterExtension
    final Servers servers = new Servers();

    /** The data that must not change during the migration. The hash covers every revision of every key. */
    private record Contents(long revision, int hash, List<?> keyValues, SortedSet<String> leaseKeys, String users) {
        static Contents of(ServerProcess member) {
            try (var client = member.connect()) {
                var hash = client.hashKv(0);
                return new Contents(
                        hash.getHeader().getRevision(),
                        hash.getHash(),
                        client.all(0).getKvsList(),
                        leaseKeys(member),
                        ctl(member, "user", "get", "ann", "--detail"));
            }
        }

        private static SortedSet<String> leaseKeys(ServerProcess member) {
            var output = ctl(member, "lease", "timetolive", Long.toHexString(LEASE), "--keys");
            var keys = output.substring(output.indexOf('[') + 1, output.indexOf(']'));
            return new TreeSet<>(List.of(keys.split(" ")));
        }

        @Override
        public String toString() {
            return keyValues.size() + " keys at " + revision + ", hash " + hash + ", " + leaseKeys.size()
                    + " of them leased; " + users;
        }
    }

    private static String ctl(ServerProcess member, String... args) {
        return run(Etcd.binary("etcdctl"), Map.of("ETCDCTL_ENDPOINTS", member.endpoint()), args);
    }

    private static String actdutl(Object... args) {
        var texts = List.of(args).stream().map(Object::toString).toArray(String[]::new);
        return run("../bin/actdutl", Map.of(), texts);
    }

    private static String run(String program, Map<String, String> environment, String... args) {
        var line = new ArrayList<>(List.of(program));
        line.addAll(List.of(args));
        var result = ExternalCommand.run(line, environment, "");
        assertEquals(0, result.exitCode(), () -> line + ": " + result.all());
        return result.out();
    }

    /** Writes keys with history, leases, and users with permissions, and compacts in between. */
    private static void fill(ServerProcess member, int keys) throws Exception {
        try (var client = member.connect()) {
            client.call(
                    LeaseGrpc.getLeaseGrantMethod(),
                    LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(36_000).build());
            for (int round = 0; round < 2; round++) {
                List<Future<TxnResponse>> responses = new ArrayList<>();
                for (int from = 0; from < keys / (round + 1); from += KEYS_PER_TXN) {
                    responses.add(client.send(KVGrpc.getTxnMethod(), puts(from, round)));
                    if (responses.size() % 50 == 0) responses.getLast().get();
                }
                for (var response : responses) response.get();
            }
            client.delete("key-00000007");
            client.compact(keys / KEYS_PER_TXN / 2);
        }
        ctl(member, "user", "add", "ann:secret");
        ctl(member, "role", "add", "reader");
        ctl(member, "role", "grant-permission", "reader", "read", "key-", "--prefix");
        ctl(member, "user", "grant-role", "ann", "reader");
    }

    private static TxnRequest puts(int from, int round) {
        var txn = TxnRequest.newBuilder();
        for (int i = from; i < from + KEYS_PER_TXN; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("key-%08d".formatted(i)))
                            .setValue(ByteString.copyFromUtf8("value " + i + " of round " + round))
                            .setLease(i % 1000 == 1 ? LEASE : 0)));
        }
        return txn.build();
    }

    /** Converts the members' data into new directories for the other server. */
    private List<ServerConfig> migrate(List<ServerConfig> members, ServerUnderTest target, String command) {
        return members.stream()
                .map(member -> {
                    var directory = servers.newDirectory().resolve("data");
                    actdutl(command, member.dataDir(), "--data-dir", directory);
                    return member.as(target).with(directory, member.clientPort(), member.peerPort());
                })
                .toList();
    }

    static List<Integer> clusterSizes() {
        return TestSize.of(List.of(2), List.of(1, 3));
    }

    @ParameterizedTest
    @MethodSource("clusterSizes")
    void etcdCluster_migratesToActdAndBack(int size) throws Exception {
        var etcd = servers.configureCluster(ServerUnderTest.ETCD, size);
        var members = Members.start(servers, etcd).members();
        fill(members.getFirst(), TestSize.of(2_000, 100_000));
        Members.awaitEqualHashes(members);
        var before = Contents.of(members.getFirst());
        members.forEach(ServerProcess::terminate);

        var actd = migrate(etcd, ServerUnderTest.ACTD, "import");
        members = Members.start(servers, actd).members();
        for (var member : members) assertEquals(before, Contents.of(member));
        members.getLast().put("written", "by actd");
        Members.awaitEqualHashes(members);
        var meanwhile = Contents.of(members.getFirst());
        members.forEach(ServerProcess::terminate);

        members = Members.start(servers, migrate(actd, ServerUnderTest.ETCD, "export"))
                .members();
        for (var member : members) assertEquals(meanwhile, Contents.of(member));
        members.getLast().put("written", "by etcd");
        Members.awaitEqualHashes(members);
    }

    private Path snapshot(ServerProcess member) {
        var file = servers.newDirectory().resolve("snapshot.db");
        ctl(member, "snapshot", "save", file.toString());
        assertEquals(
                run(Etcd.binary("etcdutl"), Map.of(), "snapshot", "status", file.toString()),
                actdutl("snapshot", "status", file));
        return file;
    }

    private static List<String> restore(Path snapshot, ServerConfig member) {
        return List.of(
                "snapshot",
                "restore",
                snapshot.toString(),
                "--data-dir",
                member.dataDir().toString(),
                "--name",
                member.name(),
                "--initial-cluster",
                member.initialCluster(),
                "--initial-advertise-peer-urls",
                member.peerUrl());
    }

    @Test
    void snapshots_areRestoredByEither() throws Exception {
        var first = servers.start(ServerUnderTest.ETCD);
        fill(first, TestSize.of(2_000, 5_000));
        var before = Contents.of(first);

        // Only one member starts from the snapshot. Its peers get all data from it.
        var actd = servers.configureCluster(ServerUnderTest.ACTD, TestSize.of(1, 3));
        var keepingRevisions = new ArrayList<>(restore(snapshot(first), actd.getLast()));
        keepingRevisions.add("--bump-revision=0");
        actdutl(keepingRevisions.toArray());
        var members = Members.start(servers, actd).members();
        Members.awaitEqualHashes(members);
        for (var member : members) assertEquals(before, Contents.of(member));

        var etcd = servers.configureCluster(ServerUnderTest.ETCD, 1).getFirst();
        run(
                Etcd.binary("etcdutl"),
                Map.of(),
                restore(snapshot(members.getFirst()), etcd).toArray(String[]::new));
        assertEquals(before, Contents.of(servers.launch(etcd).awaitReady()));
    }
}
