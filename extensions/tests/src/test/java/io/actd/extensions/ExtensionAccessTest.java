package io.actd.extensions;

import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.node.flag.FlagTable;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.extension.CheckProtectedRequest;
import io.actd.protocol.extension.ClientActivityRequest;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.DiagnoseRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.LeaseInfo;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.LeaseListResponse;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.SearchRequest;
import io.actd.protocol.extension.StatusAuthenticateRequest;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.raft.Payload;
import io.actd.requests.Caller;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.Requester;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.operation.Operation;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Permissions for the methods and the metadata that only actd has. Ann may read and write {@code ann/} and two keys.
 */
class ExtensionAccessTest {
    private static final String DENIED = "PERMISSION_DENIED " + EtcdError.PERMISSION_DENIED.text();

    private static TestServer server;
    private static Channel root;
    private static Channel ann;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = ExtensionServer.start(dir, new TestServer.Options(), new FlagValues(FlagTable.load()), Extensions.ALL);
        server.awaitFeatures();
        lease(1, "bob/secret");
        lease(2, "ann/lock/2");
        lease(3, "ann/shared", "bob/shared");
        lease(4);
        lease(5, "queue/5");
        lease(6, "bob/lock/6");
        lease(
                7,
                IntStream.rangeClosed(0, 70)
                        .mapToObj(i -> i < 70 ? "ann/mixed/" + i : "bob/mixed")
                        .toArray(String[]::new));
        lease(10, IntStream.range(0, 70).mapToObj(i -> "ann/own/" + i).toArray(String[]::new));
        var auth = AuthGrpc.newBlockingStub(server.channel());
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("ann").build());
        for (var range : List.of(List.of("ann/", "ann0"), List.of("queue/5", ""), List.of("exact", ""))) {
            var grant = AuthRoleGrantPermissionRequest.newBuilder().setName("ann");
            grant.getPermBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setKey(bytes(range.get(0)))
                    .setRangeEnd(bytes(range.get(1)));
            auth.roleGrantPermission(grant.build());
        }
        for (var name : List.of("root", "ann")) {
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setPassword("pw")
                    .build());
            auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                    .setUser(name)
                    .setRole(name)
                    .build());
        }
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        root = TestCalls.login(server.channel(), "root");
        ann = TestCalls.login(server.channel(), "ann");
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static void lease(long id, String... keys) {
        var calls = new TestCalls(server);
        calls.grant(600, id);
        for (var key : keys) {
            calls.put(PutRequest.newBuilder().setKey(bytes(key)).setLease(id).build());
        }
    }

    private static LeaseListResponse leases(Channel user, long limit) {
        return ExtensionGrpc.newBlockingStub(user)
                .leaseList(LeaseListRequest.newBuilder().setLimit(limit).build());
    }

    private static List<ByteString> search(Channel user, String prefix) {
        var request = SearchRequest.newBuilder().setPrefix(bytes(prefix)).setText(bytes("SHARED"));
        return ExtensionGrpc.newBlockingStub(user).search(request.build()).getKeysList();
    }

    private static ClusterStatusResponse status(Channel user) {
        return ExtensionGrpc.newBlockingStub(user).clusterStatus(ClusterStatusRequest.getDefaultInstance());
    }

    @Test
    void withoutLogin_everyCallIsRejected() {
        var error = "INVALID_ARGUMENT " + EtcdError.USER_EMPTY.text();
        assertEquals(error, errorOf(() -> search(server.channel(), "ann/")));
        assertEquals(error, errorOf(() -> leases(server.channel(), 0)));
        assertEquals(error, errorOf(() -> status(server.channel())));
    }

    @Test
    void clientActivity_namesUsersAndIsServedOnlyToRoot() {
        var request = ClientActivityRequest.getDefaultInstance();
        status(ann);
        assertEquals(DENIED, errorOf(() -> ExtensionGrpc.newBlockingStub(ann).clientActivity(request)));
        var clients =
                ExtensionGrpc.newBlockingStub(root).clientActivity(request).getClientsList();
        assertEquals(
                1,
                clients.stream()
                        .filter(load -> load.getClient().equals("user:ann"))
                        .count());
    }

    @Test
    void diagnose_isServedToAnyUserInItsTurn() throws Exception {
        var scheduler = server.processor().scheduler();
        var other = Requester.of(
                new Flow(Operation.Priority.STATUS, server.processor().client(Caller.MEMBER), this));
        var finished = new CompletableFuture<Boolean>();
        var earlier = scheduler.submit(other, Operation.Work.REPORT, finished::join);
        var response = ExtensionGrpc.newFutureStub(ann).diagnose(DiagnoseRequest.getDefaultInstance());
        try {
            TestServer.await("it waits", () -> scheduler.waiting(Operation.Priority.STATUS) == 1);
        } finally {
            finished.complete(true);
        }
        earlier.get();
        assertEquals(TestServer.MEMBER_ID, response.get().getHeader().getMemberId());
    }

    @Test
    void massDelete_prefixIsShownOnlyToItsReaders() {
        for (int i = 0; i < 100; i++) put(root, "bob/mass/" + i, "actd-sequential", "false");
        KVGrpc.newBlockingStub(root)
                .deleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(bytes("bob/mass/"))
                        .setRangeEnd(bytes("bob/mass0"))
                        .build());
        var request = DiagnoseRequest.getDefaultInstance();
        assertTrue(
                ExtensionGrpc.newBlockingStub(root).diagnose(request).toString().contains("undo bob/mass/ --to"));
        var report = ExtensionGrpc.newBlockingStub(ann).diagnose(request).toString();
        assertTrue(report.contains("undo PREFIX --to") && !report.contains("bob"), report);
    }

    /** Ann may read the offset, but not the keys of an application beside it. */
    @Test
    void checkForProtectedKeys_revealsNothingAboutUnreadableKeys() {
        var offset = bytes("projection/a/offset");
        var grant = AuthRoleGrantPermissionRequest.newBuilder().setName("ann");
        grant.getPermBuilder().setPermType(Permission.Type.READWRITE).setKey(offset);
        AuthGrpc.newBlockingStub(root).roleGrantPermission(grant.build());
        long written = KVGrpc.newBlockingStub(root)
                .put(PutRequest.newBuilder().setKey(offset).setValue(bytes("7")).build())
                .getHeader()
                .getRevision();
        var check = CheckProtectedRequest.newBuilder();
        check.addKvsBuilder().setKey(offset).setValue(bytes("8"));
        var undo = UndoRequest.newBuilder()
                .setKey(offset)
                .setToRevision(written - 1)
                .setUnchangedSince(written);
        var stub = ExtensionGrpc.newBlockingStub(ann);
        List<Runnable> calls = List.of(
                () -> stub.checkProtected(check.build()),
                () -> stub.undo(undo.clone().setDryRun(true).build()),
                () -> stub.undo(undo.build()));
        for (var call : calls) {
            var error = errorOf(call::run);
            assertTrue(
                    error.startsWith(DENIED + ": the check for protected keys must read \"projection-status/"), error);
        }
        assertEquals(
                "",
                ExtensionGrpc.newBlockingStub(root)
                        .checkProtected(check.build())
                        .getReason());
    }

    @Test
    void statusToken_givesAccessOnlyToTheStatus() {
        var extension = ExtensionGrpc.newBlockingStub(server.channel());
        var login = StatusAuthenticateRequest.newBuilder().setName("root");
        assertTrue(errorOf(() ->
                        extension.statusAuthenticate(login.setPassword("wrong").build()))
                .endsWith(EtcdError.AUTH_FAILED.text()));
        var headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                extension.statusAuthenticate(login.setPassword("pw").build()).getToken());
        var limited =
                ClientInterceptors.intercept(server.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));

        assertEquals(TestServer.MEMBER_ID, status(limited).getLeader());
        var invalid = "UNAUTHENTICATED " + EtcdError.INVALID_AUTH_TOKEN.text();
        var read = RangeRequest.newBuilder()
                .setKey(bytes("a"))
                .setSerializable(true)
                .build();
        assertEquals(invalid, errorOf(() -> KVGrpc.newBlockingStub(limited).range(read)));
        assertEquals(invalid, errorOf(() -> put(limited, "a", "actd-sequential", "false")));
    }

    @Test
    void clusterStatus_isServedToAnyUser() {
        assertEquals(TestServer.MEMBER_ID, status(ann).getLeader());
    }

    @Test
    void search_needsTheWholePrefix() {
        assertEquals(List.of(bytes("ann/shared")), search(ann, "ann/"));
        assertEquals(DENIED, errorOf(() -> search(ann, "")));
        assertEquals(List.of(bytes("ann/shared"), bytes("bob/shared")), search(root, ""));
    }

    @Test
    void leaseList_omitsWhatTheUserMayNotRead() {
        assertEquals(
                List.of(1L, 2L, 3L, 4L, 5L, 6L),
                leases(root, 6).getLeasesList().stream().map(LeaseInfo::getID).toList());
        var visible = leases(ann, 0).getLeasesList().stream()
                .filter(lease -> lease.getID() < 10)
                .toList();
        assertEquals(List.of(2L, 5L), visible.stream().map(LeaseInfo::getID).toList());
        // Ann may read her key in the second queue, but not who else is in it.
        assertEquals(
                List.of(1, 0), visible.stream().map(LeaseInfo::getLocksCount).toList());
        assertEquals(5, leases(ann, 2).getNextPageToken().asReadOnlyByteBuffer().getLong());
    }

    @Test
    void leaseFilter_findsOnlyWhatTheUserMayRead() {
        for (var text : List.of("0x1", "secret", "ann/shared")) {
            var request = LeaseListRequest.newBuilder().setFilter(bytes(text)).build();
            assertEquals(
                    1, ExtensionGrpc.newBlockingStub(root).leaseList(request).getLeasesCount(), text);
            assertEquals(
                    0, ExtensionGrpc.newBlockingStub(ann).leaseList(request).getLeasesCount(), text);
        }
    }

    @Test
    void leaseHasManyKeys_renewalAndListNeedAllOfThem() {
        assertEquals(600, renew(10));
        assertEquals(DENIED, errorOf(() -> renew(7)));
        var stub = LeaseGrpc.newBlockingStub(ann);
        var withKeys = LeaseTimeToLiveRequest.newBuilder().setKeys(true);
        assertEquals(70, stub.leaseTimeToLive(withKeys.setID(10).build()).getKeysCount());
        assertEquals(
                DENIED, errorOf(() -> stub.leaseTimeToLive(withKeys.setID(7).build())));
    }

    private static long renew(long lease) {
        return ClientCalls.blockingUnaryCall(
                        ann,
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        CallOptions.DEFAULT,
                        LeaseKeepAliveRequest.newBuilder().setID(lease).build())
                .getTTL();
    }

    private static long put(Channel user, String key, String option, String value) {
        return KVGrpc.newBlockingStub(TestCalls.with(user, option, value))
                .put(PutRequest.newBuilder().setKey(bytes(key)).build())
                .getHeader()
                .getRevision();
    }

    private static KeyValue get(String key) {
        return KVGrpc.newBlockingStub(root)
                .range(RangeRequest.newBuilder().setKey(bytes(key)).build())
                .getKvs(0);
    }

    @Test
    void putWithTtl_needsOnlyTheKeyAndGrantsNothingIfDenied() {
        put(ann, "ann/ttl", "actd-ttl", "600");
        assertNotEquals(0, get("ann/ttl").getLease());
        int leases = server.member().state().leases().count();
        assertEquals(DENIED, errorOf(() -> put(ann, "bob/ttl", "actd-ttl", "600")));
        assertEquals(leases, server.member().state().leases().count());
    }

    @Test
    void sequentialPut_needsTheCompleteName() {
        long revision = put(ann, "ann/job-", "actd-sequential", "true");
        assertEquals(revision, get("ann/job-%019d".formatted(revision)).getCreateRevision());
        put(ann, "exact", "actd-sequential", "false");
        assertEquals(DENIED, errorOf(() -> put(ann, "exact", "actd-sequential", "true")));
    }

    @Test
    void readLog_needsRootAndRevealsNoToken() {
        var request = ReadLogRequest.newBuilder().setAfterIndex(1).build();
        assertEquals(DENIED, errorOf(() -> ExtensionGrpc.newBlockingStub(ann).readLog(request)));
        var commands = ExtensionGrpc.newBlockingStub(root).readLog(request).getEntriesList().stream()
                .filter(entry -> !entry.getConfChange())
                .map(entry ->
                        CommandPayload.decode(Payload.of(entry.getPayload().toByteArray())))
                .toList();
        assertTrue(commands.stream().anyMatch(InternalRaftRequest::hasAuthEnable));
        assertFalse(commands.stream().anyMatch(InternalRaftRequest::hasAuthenticate));
    }
}
