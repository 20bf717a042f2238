package io.actd.multijvm.standby;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import io.actd.multijvm.JavaOptions;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Certificates;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthRoleListRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGetRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import io.actd.testkit.Etcd;
import io.actd.testkit.Polling;
import io.actd.testkit.TcpProxy;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/**
 * A source and its standby, as real processes. By default, both require client certificates, and the source has
 * authentication. The standby and the clients have the certificate of {@code root}.
 */
abstract class StandbyTestBase {
    static final Map<String, String> SMALL_HEAP = JavaOptions.environment("-Xmx128m -XX:MaxDirectMemorySize=64m");

    /** Each poll opens connections, mostly with TLS, and the comparison of contents hashes both stores. */
    static final Duration POLL_INTERVAL = Duration.ofMillis(400);

    @RegisterExtension
    final Servers servers = new Servers();

    Members<ServerProcess> source;
    Members<ServerProcess> standby;

    private boolean isSecure = true;

    /** All that a standby copies. */
    record Contents(long revision, long compactedRevision, int hash, Map<Long, String> leases, List<Object> users) {
        static Contents of(ServerProcess member) {
            try (var client = member.connect()) {
                var leases = new TreeMap<Long, String>();
                for (var lease : client.call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
                        .getLeasesList()) {
                    var found = client.call(
                            LeaseGrpc.getLeaseTimeToLiveMethod(),
                            LeaseTimeToLiveRequest.newBuilder()
                                    .setID(lease.getID())
                                    .setKeys(true)
                                    .build());
                    leases.put(
                            lease.getID(),
                            found.getGrantedTTL() + " s "
                                    + found.getKeysList().stream()
                                            .map(ByteString::toStringUtf8)
                                            .sorted()
                                            .toList());
                }
                var users = new ArrayList<Object>();
                for (var name : client.call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                        .getUsersList()) {
                    users.add(name
                            + client.call(
                                            AuthGrpc.getUserGetMethod(),
                                            AuthUserGetRequest.newBuilder()
                                                    .setName(name)
                                                    .build())
                                    .getRolesList());
                }
                for (var name : client.call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
                        .getRolesList()) {
                    users.add(name
                            + client.call(
                                            AuthGrpc.getRoleGetMethod(),
                                            AuthRoleGetRequest.newBuilder()
                                                    .setRole(name)
                                                    .build())
                                    .getPermList());
                }
                var hash = client.hashKv(0);
                return new Contents(
                        hash.getHeader().getRevision(), hash.getCompactRevision(), hash.getHash(), leases, users);
            }
        }
    }

    /** Has all later servers of this test run without TLS and without authentication. */
    void withoutSecurity() {
        isSecure = false;
    }

    List<ServerConfig> configure(ServerUnderTest program, int size, String... flags) {
        var members = servers.configureCluster(program, size).stream()
                .map(plain -> plain.at(new ServerConfig.Address(
                        "127.0.0.1", plain.clientPort(), plain.peerPort(), plain.peerPort(), isSecure)));
        return ServerConfig.cluster(members.toList(), flags);
    }

    ServerProcess startSource(ServerUnderTest program, int size, String... flags) {
        source = Members.start(servers, configure(program, size, ObjectArrays.concat("--bcrypt-cost=4", flags)));
        if (isSecure) enableAuthentication(source.member(0));
        return source.member(0);
    }

    private static void enableAuthentication(ServerProcess member) {
        var root = AuthUserAddRequest.newBuilder().setName("root");
        root.getOptionsBuilder().setNoPassword(true);
        member.callUntilDone(AuthGrpc.getUserAddMethod(), root.build(), "already exists");
        var grant = AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root");
        member.callUntilDone(AuthGrpc.getUserGrantRoleMethod(), grant.build());
        member.callUntilDone(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    /** Returns the URL at which the standby reaches the source through a proxy. */
    String via(TcpProxy proxy) {
        return isSecure ? proxy.url().replace("http:", "https:") : proxy.url();
    }

    static String urls(Members<ServerProcess> cluster) {
        return cluster.members().stream()
                .map(member -> member.config().clientUrl())
                .collect(Collectors.joining(","));
    }

    /** Returns the flags with which a member follows the source. */
    String[] standbyFlags() {
        var credentials = isSecure ? Certificates.standbyFlags().stream() : Stream.<String>empty();
        return Stream.concat(Stream.of("--standby-of=" + urls(source)), credentials)
                .toArray(String[]::new);
    }

    /** Returns the settings of a standby of the source. A later flag overrides an earlier one. */
    List<ServerConfig> configureStandby(int size, Map<String, String> environment, String... flags) {
        return configure(ServerUnderTest.ACTD, size, ObjectArrays.concat(standbyFlags(), flags, String.class)).stream()
                .map(config -> config.withEnvironment(environment))
                .toList();
    }

    ServerProcess startStandby(int size, String... flags) {
        return startStandby(configureStandby(size, Map.of(), flags));
    }

    ServerProcess startStandby(List<ServerConfig> configs) {
        standby = Members.start(servers, configs);
        awaitPhase(Phase.FOLLOWING);
        return standby.member(0);
    }

    static <T> T poll(String what, Supplier<Optional<T>> value) {
        return Polling.await(what, Await.TIMEOUT, POLL_INTERVAL, value);
    }

    StandbyStatus awaitPhase(Phase phase) {
        return awaitStatus(
                "the phase " + phase, POLL_INTERVAL, status -> status.getState().getPhase() == phase);
    }

    /** Waits until all running members of the standby report such a status, which may last only briefly. */
    StandbyStatus awaitStatus(String what, Predicate<StandbyStatus> condition) {
        return awaitStatus(what, Duration.ofMillis(100), condition);
    }

    private StandbyStatus awaitStatus(String what, Duration interval, Predicate<StandbyStatus> condition) {
        return standby.running().stream()
                .map(member -> Polling.await(what + " at " + member, Await.TIMEOUT, interval, () -> member.tryCall(
                                ExtensionGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance())
                        .filter(status -> !status.getStarting())
                        .map(ClusterStatusResponse::getStandby)
                        .filter(condition)))
                .toList()
                .getFirst();
    }

    void awaitEqualContents() {
        var last = new AtomicReference<Object>();
        for (var member : standby.running()) {
            assertDoesNotThrow(
                    () -> poll("equal contents", () -> {
                        try {
                            var both = List.of(Contents.of(source.leader()), Contents.of(member));
                            last.set(both);
                            return Optional.of(both.getFirst()).filter(both.getLast()::equals);
                        } catch (StatusRuntimeException e) {
                            last.set(e);
                            return Optional.empty();
                        }
                    }),
                    () -> member + ": " + last.get());
        }
    }

    static ExternalCommand.Result run(String line) {
        return ExternalCommand.run(List.of(line.split(" ")), Map.of("ETCDCTL_COMMAND_TIMEOUT", "2m"), "");
    }

    static String succeeds(String line) {
        var result = run(line);
        assertEquals(0, result.exitCode(), line + ": " + result.all());
        return result.out();
    }

    static void fails(String expected, String line) {
        var result = run(line);
        assertNotEquals(0, result.exitCode(), line + ": " + result.all());
        assertContains(expected, result.all());
    }

    static void awaitFailure(String expected, String line) {
        Await.pollSlowly(
                line, () -> Optional.of(run(line)).filter(result -> result.all().contains(expected)));
    }

    static void fails(String expected, Executable call) {
        assertContains(
                expected, assertThrows(StatusRuntimeException.class, call).getMessage());
    }

    static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }

    static String actdctl(ServerProcess member, String arguments) {
        return "../bin/actdctl " + connection(member) + " " + arguments;
    }

    static String etcdctl(ServerProcess member, String arguments) {
        return Etcd.binary("etcdctl") + " " + connection(member) + " " + arguments;
    }

    private static String connection(ServerProcess member) {
        var config = member.config();
        return "--endpoints=" + config.clientUrl()
                + (config.address().tls() ? " " + Certificates.toolFlags("root") : "");
    }

    static String curl(ServerProcess member, String path) {
        var flags =
                member.config().address().tls() ? Certificates.toolFlags("root").replace('=', ' ') + " " : "";
        return "curl -s " + flags + member.config().clientUrl() + path;
    }

    static String change(ServerProcess member, Action action) {
        return change(member, StandbyChangeRequest.newBuilder().setAction(action));
    }

    static String promoteDespiteClients(ServerProcess member) {
        return change(
                member,
                StandbyChangeRequest.newBuilder().setAction(Action.PROMOTE).setIgnoreClients(true));
    }

    static String promoteByForce(ServerProcess member) {
        return change(
                member,
                StandbyChangeRequest.newBuilder().setAction(Action.PROMOTE).setForce(true));
    }

    private static String change(ServerProcess member, StandbyChangeRequest.Builder request) {
        try (var client = member.connect()) {
            return String.join(
                    " ",
                    client.call(ExtensionGrpc.getStandbyChangeMethod(), request.build())
                            .getNotesList());
        }
    }

    /** Puts a key with a new lease. */
    static void putLeased(EtcdClient client, String key, long leaseId, long ttlSeconds) {
        client.call(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds).build());
        client.call(
                KVGrpc.getPutMethod(),
                PutRequest.newBuilder().setKey(bytes(key)).setLease(leaseId).build());
    }

    /** Puts the keys from {@code key/00000000} on, in transactions of this size. */
    static void fill(EtcdClient client, int keys, int keysPerTxn, int valueBytes) {
        var value = ByteString.copyFrom(new byte[valueBytes]);
        for (int next = 0; next < keys; ) {
            var txn = TxnRequest.newBuilder();
            while (txn.getSuccessCount() < keysPerTxn) {
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(bytes("key/%08d".formatted(next++)))
                        .setValue(value);
            }
            client.call(KVGrpc.getTxnMethod(), txn.build());
        }
    }

    Path snapshot(ServerProcess member) {
        var file = servers.newDirectory().resolve("snapshot.db");
        succeeds(etcdctl(member, "snapshot save " + file));
        return file;
    }

    static String restoreFlags(ServerConfig member) {
        return " --data-dir=%s --name=%s --initial-cluster=%s --initial-advertise-peer-urls=%s"
                .formatted(member.dataDir(), member.name(), member.initialCluster(), member.peerUrl());
    }

    /** Restores a snapshot with the etcdutl of the member's release. */
    static void restore(Path snapshot, ServerConfig member, String flags) {
        succeeds(member.target().command().getFirst() + "utl snapshot restore " + snapshot + restoreFlags(member)
                + flags);
    }
}
