package io.actd.extensions;

import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.node.flag.FlagTable;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.EtcdError;
import io.actd.protocol.FenceIds;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleListRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.extension.ClientActivityRequest;
import io.actd.protocol.extension.ClientActivityResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.LogoutRequest;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.statemachine.operation.Permissions.Right;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which calls each right allows. There is one user for each right, with the name of that right. */
class RightsAccessTest {
    private static final Map<Right, Channel> USERS = new EnumMap<>(Right.class);

    private static TestServer server;
    private static Channel root;

    private record Case(String name, Set<Right> allowed, Consumer<Channel> call) {
        @Override
        public String toString() {
            return name;
        }
    }

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = startServer(dir, Right.values());
        root = TestCalls.login(server.channel(), "root");
        for (var right : Right.values()) USERS.put(right, TestCalls.login(server.channel(), right.id()));
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static TestServer startServer(Path dir, Right... rights) throws Exception {
        var flags = new FlagValues(FlagTable.load());
        var started = ExtensionServer.start(dir, new TestServer.Options(), flags, Extensions.ALL);
        started.awaitFeatures();
        var auth = auth(started.channel());
        addUser(auth, "root", "root");
        for (var right : rights) addUser(auth, right.id(), right.roleName());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        return started;
    }

    private static void addUser(AuthGrpc.AuthBlockingStub auth, String name, String role) {
        auth.userAdd(
                AuthUserAddRequest.newBuilder().setName(name).setPassword("pw").build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser(name)
                .setRole(role)
                .build());
    }

    private static AuthGrpc.AuthBlockingStub auth(Channel user) {
        return AuthGrpc.newBlockingStub(user);
    }

    private static KVGrpc.KVBlockingStub kv(Channel user) {
        return KVGrpc.newBlockingStub(user);
    }

    private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(Channel user) {
        return MaintenanceGrpc.newBlockingStub(user);
    }

    private static ExtensionGrpc.ExtensionBlockingStub extension(Channel user) {
        return ExtensionGrpc.newBlockingStub(user);
    }

    private static long put(Channel user, String key) {
        return kv(user).put(PutRequest.newBuilder().setKey(bytes(key)).build())
                .getHeader()
                .getRevision();
    }

    private static void compact(Channel user, boolean physical) {
        var request = CompactionRequest.newBuilder().setRevision(put(root, "a")).setPhysical(physical);
        kv(user).compact(request.build());
    }

    private static void range(Channel user, String key, String end, boolean countOnly) {
        var request = RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
        kv(user).range(request.setCountOnly(countOnly).build());
    }

    private static void raiseAndLift(Channel user, AlarmType type, long id) {
        var request = AlarmRequest.newBuilder().setAlarm(type).setMemberID(id);
        maintenance(user)
                .alarm(request.setAction(AlarmRequest.AlarmAction.ACTIVATE).build());
        maintenance(user)
                .alarm(request.setAction(AlarmRequest.AlarmAction.DEACTIVATE).build());
    }

    private static Case allows(String name, Consumer<Channel> call, Right... rights) {
        return new Case(name, Set.of(rights), call);
    }

    static Stream<Case> jobs() {
        return Stream.of(
                allows(
                        "snapshot",
                        user -> maintenance(user)
                                .snapshot(SnapshotRequest.getDefaultInstance())
                                .forEachRemaining(chunk -> {}),
                        Right.BACKUP,
                        Right.STANDBY),
                allows(
                        "hash of the keys",
                        user -> maintenance(user).hashKV(HashKVRequest.getDefaultInstance()),
                        Right.BACKUP,
                        Right.STANDBY),
                allows("log", user -> extension(user).readLog(ReadLogRequest.getDefaultInstance()), Right.BACKUP),
                allows("current revision", user -> range(user, "\0", "", true), Right.BACKUP, Right.STANDBY),
                allows("value of the probed key", user -> range(user, "\0", "", false), Right.STANDBY),
                allows("count of all keys", user -> range(user, "\0", "\0", true), Right.STANDBY),
                allows("count of another key", user -> range(user, "a", "", true), Right.STANDBY),
                allows("compaction", user -> compact(user, false), Right.COMPACT),
                allows("physical compaction", user -> compact(user, true), Right.COMPACT),
                allows("key of kube-apiserver", user -> put(user, "compact_rev_key"), Right.COMPACT),
                allows(
                        "defragmentation",
                        user -> maintenance(user).defragment(DefragmentRequest.getDefaultInstance()),
                        Right.DEFRAG),
                allows("clients", RightsAccessTest::activity, Right.MONITOR),
                allows("roles", user -> auth(user).roleList(AuthRoleListRequest.getDefaultInstance()), Right.STANDBY),
                allows("fence", user -> raiseAndLift(user, AlarmType.CORRUPT, FenceIds.of(-1)), Right.STANDBY));
    }

    static Stream<Case> administration() {
        var grant = AuthUserGrantRoleRequest.newBuilder().setUser("backup").setRole("root");
        var password = AuthUserChangePasswordRequest.newBuilder().setName("root");
        return Stream.of(
                allows("put", user -> put(user, "a")),
                allows("alarm of a member", user -> raiseAndLift(user, AlarmType.CORRUPT, TestServer.MEMBER_ID)),
                allows("NOSPACE with the ID of a fence", user -> raiseAndLift(user, AlarmType.NOSPACE, FenceIds.of(1))),
                allows("hash of the store", user -> maintenance(user).hash(HashRequest.getDefaultInstance())),
                allows("users", user -> auth(user).userList(AuthUserListRequest.getDefaultInstance())),
                allows("grant", user -> auth(user).userGrantRole(grant.build())),
                allows("password", user -> auth(user)
                        .userChangePassword(password.setPassword("new").build())),
                allows("disable", user -> auth(user).authDisable(AuthDisableRequest.getDefaultInstance())),
                allows("leader", user -> maintenance(user).moveLeader(MoveLeaderRequest.getDefaultInstance())),
                allows("member", user -> ClusterGrpc.newBlockingStub(user)
                        .memberRemove(MemberRemoveRequest.newBuilder().setID(77).build())));
    }

    @ParameterizedTest
    @MethodSource({"jobs", "administration"})
    void call_succeedsOnlyWithItsRights(Case each) {
        var succeeded = EnumSet.noneOf(Right.class);
        USERS.forEach((right, user) -> {
            try {
                each.call().accept(user);
                succeeded.add(right);
            } catch (StatusRuntimeException e) {
                assertEquals(Status.Code.PERMISSION_DENIED, e.getStatus().getCode(), e::toString);
            }
        });
        assertEquals(each.allowed(), succeeded);
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void jobWithoutLogin_isRejected(Case each) {
        assertEquals("INVALID_ARGUMENT " + EtcdError.USER_EMPTY.text(), errorOf(() -> each.call()
                .accept(server.channel())));
    }

    private static ClientActivityResponse activity(Channel user) {
        return extension(user).clientActivity(ClientActivityRequest.getDefaultInstance());
    }

    private static boolean namesAKey(Channel user) {
        return activity(user).getSlowestList().stream()
                .anyMatch(slow -> !slow.getKey().isEmpty());
    }

    /** A new server has had so few calls that all are among the slowest. */
    @Test
    void slowRequests_showTheirKeysOnlyToReaders(@TempDir Path dir) throws Exception {
        try (var fresh = startServer(dir, Right.MONITOR)) {
            var reader = TestCalls.login(fresh.channel(), "root");
            var monitor = TestCalls.login(fresh.channel(), "monitor");
            put(reader, "secret");
            TestServer.await("the put is recorded", () -> namesAKey(reader));
            assertFalse(namesAKey(monitor));
        }
    }

    @Test
    void logAfterALogout_hasNoTokenAndNoPassword() {
        var login = AuthenticateRequest.newBuilder().setName("root").setPassword("pw");
        var backup = extension(USERS.get(Right.BACKUP));
        long before = backup.readLog(ReadLogRequest.getDefaultInstance()).getAfterIndex();
        var token = auth(server.channel()).authenticate(login.build()).getToken();
        extension(root).logout(LogoutRequest.newBuilder().setToken(token).build());
        auth(root)
                .userAdd(AuthUserAddRequest.newBuilder()
                        .setName("newcomer")
                        .setPassword("plain-password")
                        .build());

        var log = backup.readLog(
                        ReadLogRequest.newBuilder().setAfterIndex(before).build())
                .toString();
        assertTrue(log.contains("newcomer"), log);
        assertFalse(log.contains(token.substring(0, token.indexOf('.'))), log);
        assertFalse(log.contains("plain-password"), log);
    }
}
