package io.actd.extensions;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.cli.actdctl.TestCluster;
import io.actd.cli.actdctl.TestCluster.Host;
import io.actd.cli.actdutl.ActdutlRunner;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every step of {@code docs/operations/migration.md}, with the etcd version whose API actd serves. */
@Tag("slow")
class MigrationTest {
    private static final int KEYS_PER_TXN = 100;
    private static final long LEASE = 0x1234567890L;

    @TempDir
    Path directory;

    private final List<ExternalMember> etcd = new ArrayList<>();
    private TestCluster hosts;

    /** The data that must not change during the migration. The hash covers every revision of every key. */
    private record Contents(long revision, int hash, List<?> keyValues, SortedSet<String> leaseKeys, String users) {
        @Override
        public String toString() {
            return keyValues.size() + " keys at " + revision + ", hash " + hash + ", " + leaseKeys.size()
                    + " of them leased; " + users;
        }
    }

    @BeforeEach
    void createHosts() {
        hosts = new TestCluster(directory);
    }

    @AfterEach
    void stopServers() {
        etcd.forEach(ExternalMember::close);
        hosts.close();
    }

    static List<Integer> clusterSizes() {
        return TestSize.of(List.of(2), List.of(1, 3));
    }

    @ParameterizedTest
    @MethodSource("clusterSizes")
    void etcdCluster_migratesToActdAndBack(int size) throws IOException {
        var members = cluster(size);
        startEtcd(members);
        fill(members.getFirst(), TestSize.of(2_000, 100_000));
        var before = commonContents(members);
        etcd.forEach(ExternalMember::terminate);

        migrate(members, "import");
        TestCluster.start(members, Map.of());
        assertEquals(before, commonContents(members));
        hosts.retry("--endpoints=" + members.getLast().clientUrl + " put written by-actd");
        var meanwhile = commonContents(members);
        members.forEach(Host::stop);

        migrate(members, "export");
        startEtcd(members);
        assertEquals(meanwhile, commonContents(members));
        hosts.retry("--endpoints=" + members.getLast().clientUrl + " put written by-etcd");
        assertTrue(commonContents(members).revision() > meanwhile.revision());
    }

    @Test
    void snapshots_areRestoredByEither() throws IOException {
        var other = hosts.host(4);
        startEtcd(List.of(other));
        fill(other, TestSize.of(2_000, 5_000));
        var before = contents(other);

        // Only one member starts from the snapshot. Its peers get all data from it.
        var members = cluster(TestSize.of(1, 3));
        var keepingRevisions = restore(snapshot(other), members.getLast());
        keepingRevisions.add("--bump-revision=0");
        actdutl(keepingRevisions.toArray());
        etcd.forEach(ExternalMember::close);
        TestCluster.start(members, Map.of());
        assertEquals(before, commonContents(members));

        moveToNewDataDir(other);
        run("etcdutl", restore(snapshot(members.getFirst()), other));
        startEtcd(List.of(other));
        assertEquals(before, contents(other));
    }

    private List<Host> cluster(int size) {
        var members = IntStream.rangeClosed(1, size).mapToObj(hosts::host).toList();
        var initial =
                members.stream().map(host -> host.flags.get("initial-cluster")).collect(Collectors.joining(","));
        members.forEach(host -> host.flags.put("initial-cluster", initial));
        return members;
    }

    private void startEtcd(List<Host> members) {
        etcd.forEach(ExternalMember::close);
        etcd.clear();
        for (var host : members) {
            var command = new ArrayList<>(List.of(Etcd.binary("etcd")));
            command.addAll(MemberFlags.arguments(host.flags));
            etcd.add(new ExternalMember(command, Map.of(), directory.resolve(host.flags.get("name") + ".log")));
        }
        etcd.forEach(ExternalMember::awaitReady);
    }

    /** Writes keys with history, leases, and users with permissions, and compacts in between. */
    private static void fill(Host host, int keys) {
        try (var client = connect(host)) {
            client.call(
                    LeaseGrpc.getLeaseGrantMethod(),
                    LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(36_000).build());
            for (int round = 0; round < 2; round++) {
                for (int from = 0; from < keys / (round + 1); from += KEYS_PER_TXN) {
                    client.call(KVGrpc.getTxnMethod(), puts(from, round));
                }
            }
        }
        etcdctl(host, "del key-00000007");
        etcdctl(host, "compaction --physical " + keys / KEYS_PER_TXN / 2);
        etcdctl(host, "user add ann:secret");
        etcdctl(host, "role add reader");
        etcdctl(host, "role grant-permission reader read key- --prefix");
        etcdctl(host, "user grant-role ann reader");
    }

    private static TxnRequest puts(int from, int round) {
        var txn = TxnRequest.newBuilder();
        for (int i = from; i < from + KEYS_PER_TXN; i++) {
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(ByteString.copyFromUtf8("key-%08d".formatted(i)))
                    .setValue(ByteString.copyFromUtf8("value " + i + " of round " + round))
                    .setLease(i % 1000 == 1 ? LEASE : 0);
        }
        return txn.build();
    }

    /** Returns the contents of the members as soon as they are equal. */
    private Contents commonContents(List<Host> members) {
        return Polling.await("equal contents", TestCluster.TIMEOUT, TestCluster.INTERVAL, () -> {
            var distinct = members.stream().map(this::contents).distinct().toList();
            return distinct.size() == 1 ? Optional.of(distinct.getFirst()) : Optional.empty();
        });
    }

    private Contents contents(Host host) {
        hosts.retry("--endpoints=" + host.clientUrl + " get written"); // waits until the member has caught up
        var lease = etcdctl(host, "lease timetolive --keys " + Long.toHexString(LEASE));
        var leaseKeys = lease.substring(lease.indexOf('[') + 1, lease.indexOf(']'));
        var zero = ByteString.copyFrom(new byte[1]);
        var all = RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build();
        try (var client = connect(host)) {
            var hash = client.call(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance());
            return new Contents(
                    hash.getHeader().getRevision(),
                    hash.getHash(),
                    client.call(KVGrpc.getRangeMethod(), all).getKvsList(),
                    new TreeSet<>(List.of(leaseKeys.split(" "))),
                    etcdctl(host, "user get ann --detail"));
        }
    }

    /** Converts the members' data into new directories for the other server. */
    private void migrate(List<Host> members, String command) throws IOException {
        for (var host : members) {
            var old = host.flags.get("data-dir");
            moveToNewDataDir(host);
            actdutl(command, old, "--data-dir", host.flags.get("data-dir"));
        }
    }

    private void moveToNewDataDir(Host host) throws IOException {
        var parent = Files.createTempDirectory(directory, "member");
        host.flags.put("data-dir", parent.resolve("data").toString());
    }

    private Path snapshot(Host host) {
        var file = directory.resolve(host.flags.get("name") + ".db");
        etcdctl(host, "snapshot save " + file);
        assertEquals(
                run("etcdutl", List.of("snapshot", "status", file.toString())), actdutl("snapshot", "status", file));
        return file;
    }

    private static List<String> restore(Path snapshot, Host host) {
        var arguments = new ArrayList<>(List.of("snapshot", "restore", snapshot.toString()));
        for (var flag : List.of("data-dir", "name", "initial-cluster", "initial-advertise-peer-urls")) {
            arguments.add("--" + flag + "=" + host.flags.get(flag));
        }
        return arguments;
    }

    private static String actdutl(Object... arguments) {
        var output = ActdutlRunner.actdutl(arguments);
        assertTrue(output.startsWith("0 "), output);
        return output.substring(2);
    }

    private static String etcdctl(Host host, String command) {
        var flags = "--dial-timeout=2m --command-timeout=2m --endpoints=" + host.clientUrl;
        return run("etcdctl", TestCluster.words(flags + " " + command));
    }

    /** Returns the standard output of one of etcd's tools, which must succeed. */
    private static String run(String tool, List<String> arguments) {
        var command = new ArrayList<>(List.of(Etcd.binary(tool)));
        command.addAll(arguments);
        return assertDoesNotThrow(() -> {
            var process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), command::toString);
            return output;
        });
    }

    private static RpcClient connect(Host host) {
        var endpoints = List.of(URI.create(host.clientUrl));
        var tls = new TlsOptions(null, null, null, false);
        return new RpcClient(
                new RpcClient.Settings(endpoints, tls, TestCluster.TIMEOUT, TestCluster.TIMEOUT, "", "", ""));
    }
}
