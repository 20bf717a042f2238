package io.actd.grpc;

import static io.actd.grpc.TestServer.await;
import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberUpdateRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.statemachine.CommandPayload;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients can make a member keep on its heap is limited, and they can free it again at the limit. */
class StateLimitsTest {
    private static final String NO_SPACE = "RESOURCE_EXHAUSTED " + EtcdError.NO_SPACE.text();
    private static final String AUTH_FULL = "RESOURCE_EXHAUSTED " + EtcdError.AUTH_STORE_FULL.text();
    private static final String LONG = "x".repeat(2_000);

    private final MemoryBudgets memory =
            MemoryBudgets.ofHeap(1 << 30).withLimit(Budget.STATE, 20_000).withLimit(Budget.AUTH, 50_000);
    private TestServer server;
    private TestCalls calls;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir, memory);
        calls = new TestCalls(server);
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    @Test
    void keysFillTheirShare_deleteAndCompactFreeIt() {
        assertEquals(NO_SPACE, firstError(Budget.STATE, i -> calls.put(i + LONG, "")));
        assertTrue(server.member().state().alarms().any(AlarmType.NOSPACE));

        var all = DeleteRangeRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0"));
        calls.compact(calls.delete(all.build()).getHeader().getRevision(), true);
        alarm(AlarmRequest.AlarmAction.DEACTIVATE, TestServer.MEMBER_ID, AlarmType.NOSPACE);
        for (int i = 0; i < 5; i++) calls.put("new" + i + LONG, "");
    }

    @Test
    void leasesFillTheirShare_revokeFreesIt() {
        assertEquals(NO_SPACE, firstError(Budget.STATE, i -> calls.grant(600, i + 1)));
        call("Lease/LeaseRevoke", LeaseRevokeRequest.newBuilder().setID(1));
        alarm(AlarmRequest.AlarmAction.DEACTIVATE, TestServer.MEMBER_ID, AlarmType.NOSPACE);
        calls.grant(600, 1);
    }

    @Test
    void concurrentPuts_doNotExceedTheLimitTogether() throws InterruptedException {
        var put = TestServer.unary("etcdserverpb.KV/Put", PutRequest.getDefaultInstance(), Empty.getDefaultInstance());
        var responses = IntStream.range(0, 300)
                .mapToObj(i -> ClientCalls.futureUnaryCall(
                        server.channel().newCall(put, CallOptions.DEFAULT),
                        PutRequest.newBuilder().setKey(bytes(i + LONG + LONG)).build()))
                .toList();
        int accepted = 0;
        for (var response : responses) {
            try {
                response.get();
                accepted++;
            } catch (ExecutionException e) {
                assertTrue(e.getMessage().matches(".*(space exceeded|too many requests)"), e.getMessage());
            }
        }
        assertTrue(accepted > 0 && accepted <= 4, accepted + " accepted");
    }

    @Test
    void entriesFromAMemberWithALargerHeap_raiseTheAlarm() throws InterruptedException {
        var put = PutRequest.newBuilder().setKey(bytes(LONG.repeat(20)));
        var command = InternalRaftRequest.newBuilder()
                .setHeader(CommandPayload.internalHeader(server.member().nextRequestId()))
                .setPut(put);
        server.member().propose(CommandPayload.of(command.build()), outcome -> {});
        await("NOSPACE", () -> server.member().state().alarms().any(AlarmType.NOSPACE));
    }

    @Test
    void usersFillTheirShare_putsSucceedAndDeleteFreesIt() {
        assertEquals(AUTH_FULL, firstError(Budget.AUTH, this::addUser));
        calls.put("key", "value");
        call("Auth/UserDelete", AuthUserDeleteRequest.newBuilder().setName(0 + LONG));
        addUser(0);
    }

    @Test
    void rolesFillTheirShare_roleAddIsRejected() {
        assertEquals(AUTH_FULL, firstError(Budget.AUTH, i -> addRole(i + LONG)));
    }

    @Test
    void permissionsFillTheirShare_deletingTheRoleFreesAll() {
        addRole("role");
        assertEquals(
                AUTH_FULL,
                firstError(Budget.AUTH, i -> grant(Permission.newBuilder().setKey(bytes(i + LONG)))));
        call("Auth/RoleDelete", AuthRoleDeleteRequest.newBuilder().setRole("role"));
        assertEquals(0, memory.of(Budget.AUTH).usedBytes());
    }

    @Test
    void unknownFieldsOfAPermission_areNotStored() {
        addRole("role");
        var known = Permission.newBuilder().setKey(bytes("key")).build();
        var field = UnknownFieldSet.Field.newBuilder().addVarint(1).build();
        grant(known.toBuilder()
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().addField(99, field).build()));
        assertEquals(known, server.member().state().auth().role("role").getKeyPermission(0));
    }

    @Test
    void alarmsOfUnknownMembers_areLimited() {
        assertEquals(
                AUTH_FULL,
                firstError(Budget.AUTH, i -> alarm(AlarmRequest.AlarmAction.ACTIVATE, i, AlarmType.NOSPACE)));
        alarm(AlarmRequest.AlarmAction.DEACTIVATE, 0, AlarmType.NOSPACE);
    }

    @Test
    void longPeerUrls_areRejected() {
        var invalid = "INVALID_ARGUMENT " + EtcdError.BAD_MEMBER_URLS.text();
        var url = "http://" + LONG + ":2380";
        var add = MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs(url);
        var update =
                MemberUpdateRequest.newBuilder().setID(TestServer.MEMBER_ID).addPeerURLs(url);
        assertEquals(invalid, errorOf(() -> call("Cluster/MemberAdd", add)));
        assertEquals(invalid, errorOf(() -> call("Cluster/MemberUpdate", update)));
    }

    /**
     * Repeats a request until it fails, which must be when more than half of the share is used, and not more than all.
     */
    private String firstError(Budget budget, IntConsumer request) {
        var error = errorOf(() -> IntStream.range(0, 100).forEach(request));
        var share = memory.of(budget);
        assertEquals(0.75, (double) share.usedBytes() / share.limitBytes(), 0.25);
        return error;
    }

    private void addUser(int number) {
        var options = UserAddOptions.newBuilder().setNoPassword(true);
        call(
                "Auth/UserAdd",
                AuthUserAddRequest.newBuilder().setName(number + LONG).setOptions(options));
    }

    private void addRole(String name) {
        call("Auth/RoleAdd", AuthRoleAddRequest.newBuilder().setName(name));
    }

    private void grant(Permission.Builder permission) {
        call(
                "Auth/RoleGrantPermission",
                AuthRoleGrantPermissionRequest.newBuilder().setName("role").setPerm(permission));
    }

    private void alarm(AlarmRequest.AlarmAction action, long memberId, AlarmType type) {
        call(
                "Maintenance/Alarm",
                AlarmRequest.newBuilder()
                        .setAction(action)
                        .setMemberID(memberId)
                        .setAlarm(type));
    }

    private void call(String method, Message.Builder request) {
        server.call("etcdserverpb." + method, request.build(), Empty.getDefaultInstance());
    }
}
