package io.actd.extensions.requestid;

import static io.actd.grpc.TestCalls.login;
import static io.actd.grpc.TestCalls.with;
import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.ExtensionServer;
import io.actd.extensions.timetravel.TimeTravelExtension;
import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.UndoRequest;
import io.grpc.Channel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes with {@code actd-request-id}, over gRPC and JSON. */
class RequestIdsTest {
    private static TestServer server;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = ExtensionServer.start(dir, new RequestIdExtension(), new TimeTravelExtension());
        TestServer.await("the feature", () -> server.member().state().members().allows(Feature.EXTENSIONS));
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static String newId() {
        return System.currentTimeMillis() + "-" + server.member().nextRequestId();
    }

    private static Channel withId(String id) {
        return with(server.channel(), RequestId.HEADER, id);
    }

    private static PutResponse put(Channel channel) {
        return KVGrpc.newBlockingStub(channel)
                .put(PutRequest.newBuilder().setKey(bytes("a")).setPrevKv(true).build());
    }

    @Test
    void uuidVersion7_isAcceptedInEitherCase() {
        var time = "%012x".formatted(System.currentTimeMillis());
        var id = time.substring(0, 8) + "-" + time.substring(8) + "-7abc-8def-0123456789ab";
        assertEquals(put(withId(id)), put(withId(id.replace('a', 'A'))));
    }

    @Test
    void badId_getsClearError() {
        for (var id : List.of("", "abc", "123-", "12345678-1234-4123-8123-123456789012", "1-" + "x".repeat(129))) {
            assertEquals("INVALID_ARGUMENT " + EtcdError.REQUEST_ID_INVALID.text(), errorOf(() -> put(withId(id))));
        }
        var error = errorOf(() -> put(withId("1-old")));
        assertTrue(error.matches("FAILED_PRECONDITION actd: request ID is too old .*time is \\d{13}"), error);
    }

    @Test
    void leaseGrantAndRevokeRetried_returnTheFirstResults() {
        var granting = LeaseGrpc.newBlockingStub(withId(newId()));
        var grant = LeaseGrantRequest.newBuilder().setTTL(60).build();
        var lease = granting.leaseGrant(grant);
        assertEquals(lease, granting.leaseGrant(grant));

        var revoking = LeaseGrpc.newBlockingStub(withId(newId()));
        var revoke = LeaseRevokeRequest.newBuilder().setID(lease.getID()).build();
        assertEquals(revoking.leaseRevoke(revoke), revoking.leaseRevoke(revoke));
    }

    @Test
    void sequentialPutWithTtlRetried_createsOneKey() {
        var sequential = with(withId(newId()), "actd-sequential", "true");
        assertEquals(put(with(sequential, "actd-ttl", "600")), put(with(sequential, "actd-ttl", "600")));
        assertEquals(
                "INVALID_ARGUMENT " + EtcdError.REQUEST_ID_REUSED.text(),
                errorOf(() -> put(with(sequential, "actd-ttl", "700"))));
    }

    @Test
    void undoRetried_returnsTheFirstResultAndKeepsLaterWrites() {
        var calls = new TestCalls(server);
        var undo = UndoRequest.newBuilder()
                .setKey(bytes("undone"))
                .setToRevision(calls.put("undone", "1").getHeader().getRevision())
                .setUnchangedSince(calls.put("undone", "2").getHeader().getRevision())
                .build();
        var undoing = ExtensionGrpc.newBlockingStub(withId(newId()));
        var first = undoing.undo(undo);
        var forgotten =
                errorOf(() -> ExtensionGrpc.newBlockingStub(withId("1-old")).undo(undo));
        assertTrue(forgotten.contains("too old"), "a conflict would say that it was not applied: " + forgotten);
        assertEquals(1, first.getUpdated());
        calls.put("undone", "3");
        assertEquals(first, undoing.undo(undo));
        assertEquals(bytes("3"), calls.get("undone").getKvs(0).getValue());
    }

    @Test
    void undoOfAJournalWithoutAPreview_isRefusedDespiteItsId() {
        var calls = new TestCalls(server);
        var key = "journal/a\0highest";
        var undo = UndoRequest.newBuilder()
                .setKey(bytes(key))
                .setToRevision(calls.put(key, "1").getHeader().getRevision())
                .setUnchangedSince(calls.put(key, "2").getHeader().getRevision())
                .build();
        var error = errorOf(() -> ExtensionGrpc.newBlockingStub(withId(newId())).undo(undo));
        assertTrue(error.contains("Pekko journal"), error);
    }

    @Test
    void noSpaceAlarm_blocksNewIdsButNotRetries() {
        var applied = withId(newId());
        var blocked = withId(newId());
        var first = put(applied);
        var maintenance = MaintenanceGrpc.newBlockingStub(server.channel());
        var alarm = AlarmRequest.newBuilder().setMemberID(5).setAlarm(AlarmType.NOSPACE);
        maintenance.alarm(alarm.setAction(AlarmRequest.AlarmAction.ACTIVATE).build());
        try {
            assertEquals(first, put(applied));
            long index = server.member().state().appliedIndex();
            var other = PutRequest.newBuilder().setKey(bytes("other")).build();
            assertEquals(
                    "RESOURCE_EXHAUSTED " + EtcdError.NO_SPACE.text(),
                    errorOf(() -> KVGrpc.newBlockingStub(applied).put(other)));
            assertEquals("RESOURCE_EXHAUSTED " + EtcdError.NO_SPACE.text(), errorOf(() -> put(blocked)));
            assertEquals(index, server.member().state().appliedIndex());
        } finally {
            maintenance.alarm(
                    alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE).build());
        }
        assertEquals(
                first.getHeader().getRevision() + 1, put(blocked).getHeader().getRevision());
    }

    @Test
    void authenticationEnabled_idsBelongToUsersAndRetriesNeedPermission() {
        var auth = AuthGrpc.newBlockingStub(server.channel());
        for (var name : List.of("root", "ann")) {
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setPassword("pw")
                    .build());
            auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                    .setUser(name)
                    .setRole("root")
                    .build());
        }
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        var channel = withId(newId());
        var root = login(channel, "root");
        var ann = login(channel, "ann");
        var admin = AuthGrpc.newBlockingStub(root);
        try {
            var first = put(ann);
            assertNotEquals(first, put(root));
            assertEquals(first, put(ann));
            admin.userRevokeRole(AuthUserRevokeRoleRequest.newBuilder()
                    .setName("ann")
                    .setRole("root")
                    .build());
            assertEquals("PERMISSION_DENIED " + EtcdError.PERMISSION_DENIED.text(), errorOf(() -> put(ann)));
        } finally {
            admin.authDisable(AuthDisableRequest.getDefaultInstance());
        }
    }

    @Test
    void status_announcesSupportOnlyIfAsked() {
        assertTrue(storageVersion(withId("any")).endsWith(RequestId.SUPPORTED_SUFFIX));
        assertFalse(storageVersion(server.channel()).contains("+"));
    }

    private static String storageVersion(Channel channel) {
        return MaintenanceGrpc.newBlockingStub(channel)
                .status(StatusRequest.getDefaultInstance())
                .getStorageVersion();
    }

    @Test
    void jsonRequestRetried_returnsTheFirstResponse() throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/kv/put"))
                .version(HttpClient.Version.HTTP_1_1)
                .header(RequestId.HEADER, newId())
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\": \"Zm9v\"}"))
                .build();
        try (var http = HttpClient.newHttpClient()) {
            var first = http.send(request, HttpResponse.BodyHandlers.ofString());
            assertEquals(200, first.statusCode());
            assertEquals(
                    first.body(),
                    http.send(request, HttpResponse.BodyHandlers.ofString()).body());
        }
    }
}
