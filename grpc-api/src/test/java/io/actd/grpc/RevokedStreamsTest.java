package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.watch.WatchHub;
import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthRoleRevokePermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.election.ElectionGrpc;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.election.LeaderResponse;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.LockResponse;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.requests.AuthConfig;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import javax.crypto.spec.SecretKeySpec;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Streams and waiting calls end with their permission, but not with their token. Each test has a new user, with a role
 * and a prefix of the same name.
 */
class RevokedStreamsTest {
    private static final String DENIED = "etcdserver: permission denied";
    private static final Duration TOKEN_TTL = Duration.ofHours(1);

    private static volatile Instant now = Instant.now();
    private static TestServer server;
    private static Channel root;
    private static int users;

    private final String name = "user" + ++users;
    private final ReceivedResponses<WatchRequest, WatchResponse> watches = new ReceivedResponses<>();
    private Channel user;

    enum Loss {
        USER_DELETED,
        USER_REPLACED,
        PASSWORD_SET,
        ROLE_REVOKED,
        ROLE_DELETED,
        PERMISSION_REVOKED,
        PERMISSION_NARROWED
    }

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var secret = new SecretKeySpec(new byte[32], "HmacSHA256");
        var options = new TestServer.Options();
        options.api.auth =
                new AuthConfig(new JwtTokenProvider("HS256", secret, secret, TOKEN_TTL, () -> now), false, 4);
        options.view = FaultInjectingMember::new;
        server = TestServer.start(dir, options);
        root = server.channel();
        addUser("root");
        auth().authEnable(AuthEnableRequest.getDefaultInstance());
        root = TestCalls.login(server.channel(), "root");
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    @BeforeEach
    void logIn() {
        auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
        grant(Permission.Type.READWRITE, name + "/", name + "0");
        addUser(name);
        user = TestCalls.login(server.channel(), name);
    }

    @ParameterizedTest
    @EnumSource
    void permissionLost_watchIsCanceledBeforeTheNextEvent(Loss loss) throws Exception {
        long id = watch(open(user), name + "/k");

        cause(loss);
        put(name + "/k", 1);

        assertDenied(id);
    }

    @Test
    void onePermissionLost_otherWatchGoesOnAndTheIdleOneIsCanceled() throws Exception {
        grant(Permission.Type.READ, "shared", "");
        var requests = open(TestCalls.login(server.channel(), name));
        long lost = watch(requests, name + "/k");
        long kept = watch(requests, "shared");

        cause(Loss.PERMISSION_REVOKED);

        assertDenied(lost);
        put("shared", 1);
        assertEvent(kept);
    }

    @Test
    void authEnabled_cancelsOnlyTheWatchWithoutALogin() throws Exception {
        auth().authDisable(AuthDisableRequest.getDefaultInstance());
        long anonymous = watch(open(server.channel()), name + "/other");
        watch(open(user), name + "/k");

        auth().authEnable(AuthEnableRequest.getDefaultInstance());

        assertDenied(anonymous);
        put(name + "/k", 1);
        assertEvent(0);
    }

    @Test
    void tokenExpiredAndUsersChanged_watchAndObserverGoOn() throws Exception {
        long id = watch(open(user), name + "/k");
        var first = lock(root);
        var leaders = observe();
        assertEquals(first, leaders.next().getKv().getKey());

        now = now.plus(TOKEN_TTL.multipliedBy(2));
        root = TestCalls.login(server.channel(), "root");
        grant(Permission.Type.READ, "more", "");

        var range = RangeRequest.newBuilder().setKey(bytes(name + "/k")).build();
        assertEquals(
                "UNAUTHENTICATED etcdserver: invalid auth token",
                TestServer.errorOf(() -> KVGrpc.newBlockingStub(user).range(range)));
        put(name + "/k", 1);
        assertEvent(id);
        LockGrpc.newBlockingStub(root)
                .unlock(UnlockRequest.newBuilder().setKey(first).build());
        assertEquals(lock(root), leaders.next().getKv().getKey());
    }

    @ParameterizedTest
    @EnumSource(names = {"USER_REPLACED", "ROLE_REVOKED"})
    void permissionLost_observerAndWaitingLockFail(Loss loss) throws Exception {
        lock(root);
        var leaders = observe();
        leaders.next();
        var waiter = new ReceivedResponses<LockRequest, LockResponse>();
        long revision = server.member().state().store().revision();
        LockGrpc.newStub(user).lock(lockRequest(), waiter);
        TestServer.await("the waiter", () -> server.member().state().store().revision() > revision);

        cause(loss);

        assertEquals("UNKNOWN " + DENIED, leaders.status());
        assertEquals("UNKNOWN " + DENIED, waiter.status());
    }

    @Test
    void permissionLostBeforeItsWatchExists_waitingLockFails() throws Exception {
        lock(root);
        var member = (FaultInjectingMember) server.member();
        var hub = TestProbe.create(WatchHub.Command.class, server.system());
        var waiter = new ReceivedResponses<LockRequest, LockResponse>();
        member.watchHub = hub.ref();
        LockGrpc.newStub(user).lock(lockRequest(), waiter);
        var open = hub.receiveMessage(Duration.ofMinutes(1));
        member.watchHub = null;

        cause(Loss.ROLE_REVOKED);
        member.watchHub().tell(open);

        assertEquals("UNKNOWN " + DENIED, waiter.status());
    }

    @Test
    void permissionLost_stalledRangeStreamAndSnapshotFail() {
        for (int i = 0; i < 24; i++) put(name + "/" + i, 1_000_000);
        auth().userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser(name)
                .setRole("root")
                .build());
        var admin = TestCalls.login(server.channel(), name);
        var all = RangeRequest.newBuilder().setKey(bytes(name + "/")).setRangeEnd(bytes(name + "0"));
        var pages = KVGrpc.newBlockingStub(admin).rangeStream(all.build());
        var chunks = MaintenanceGrpc.newBlockingStub(admin).snapshot(SnapshotRequest.getDefaultInstance());
        pages.next();
        chunks.next();

        cause(Loss.USER_DELETED);

        assertEquals("PERMISSION_DENIED " + DENIED, errorAtEnd(pages));
        assertEquals("PERMISSION_DENIED " + DENIED, errorAtEnd(chunks));
    }

    private static String errorAtEnd(Iterator<?> responses) {
        return TestServer.errorOf(() -> responses.forEachRemaining(response -> {}));
    }

    private void cause(Loss loss) {
        switch (loss) {
            case USER_DELETED ->
                auth().userDelete(
                                AuthUserDeleteRequest.newBuilder().setName(name).build());
            case USER_REPLACED -> {
                cause(Loss.USER_DELETED);
                addUser(name);
            }
            case PASSWORD_SET ->
                auth().userChangePassword(AuthUserChangePasswordRequest.newBuilder()
                        .setName(name)
                        .setPassword("new")
                        .build());
            case ROLE_REVOKED ->
                auth().userRevokeRole(AuthUserRevokeRoleRequest.newBuilder()
                        .setName(name)
                        .setRole(name)
                        .build());
            case ROLE_DELETED ->
                auth().roleDelete(
                                AuthRoleDeleteRequest.newBuilder().setRole(name).build());
            case PERMISSION_REVOKED ->
                auth().roleRevokePermission(AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(name)
                        .setKey(bytes(name + "/"))
                        .setRangeEnd(bytes(name + "0"))
                        .build());
            case PERMISSION_NARROWED -> grant(Permission.Type.WRITE, name + "/", name + "0");
        }
    }

    private StreamObserver<WatchRequest> open(Channel channel) {
        return WatchGrpc.newStub(channel).watch(watches);
    }

    private long watch(StreamObserver<WatchRequest> requests, String key) throws InterruptedException {
        requests.onNext(StreamCallsTest.create(key));
        var created = watches.next();
        assertFalse(created.getCanceled(), created::toString);
        return created.getWatchId();
    }

    private void assertDenied(long id) throws InterruptedException {
        var response = watches.next();
        assertTrue(response.getCanceled() && !response.getCreated(), response::toString);
        assertEquals(id, response.getWatchId());
        assertEquals("rpc error: code = PermissionDenied desc = " + DENIED, response.getCancelReason());
    }

    private void assertEvent(long id) throws InterruptedException {
        var response = watches.next();
        assertEquals(1, response.getEventsCount(), response::toString);
        assertEquals(id, response.getWatchId());
    }

    private ReceivedResponses<LeaderRequest, LeaderResponse> observe() {
        var leaders = new ReceivedResponses<LeaderRequest, LeaderResponse>();
        var request = LeaderRequest.newBuilder().setName(lockRequest().getName());
        ElectionGrpc.newStub(user).observe(request.build(), leaders);
        return leaders;
    }

    private LockRequest lockRequest() {
        return LockRequest.newBuilder().setName(bytes(name + "/lock")).build();
    }

    private ByteString lock(Channel channel) {
        return LockGrpc.newBlockingStub(channel).lock(lockRequest()).getKey();
    }

    private void grant(Permission.Type type, String key, String end) {
        var permission =
                Permission.newBuilder().setPermType(type).setKey(bytes(key)).setRangeEnd(bytes(end));
        auth().roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                .setName(name)
                .setPerm(permission)
                .build());
    }

    private static void addUser(String name) {
        auth().userAdd(AuthUserAddRequest.newBuilder()
                .setName(name)
                .setPassword("pw")
                .build());
        auth().userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser(name)
                .setRole(name)
                .build());
    }

    private static void put(String key, int valueBytes) {
        var put = PutRequest.newBuilder().setKey(bytes(key)).setValue(ByteString.copyFrom(new byte[valueBytes]));
        KVGrpc.newBlockingStub(root).put(put.build());
    }

    private static AuthGrpc.AuthBlockingStub auth() {
        return AuthGrpc.newBlockingStub(root);
    }
}
