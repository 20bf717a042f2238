package io.actd.extensions.quota;

import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.extensions.ExtensionServer;
import io.actd.extensions.requestid.RequestIdExtension;
import io.actd.extensions.requestid.RequestTable;
import io.actd.extensions.timetravel.TimeTravelExtension;
import io.actd.grpc.ReceivedResponses;
import io.actd.grpc.TestServer;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.election.ElectionGrpc;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.RoleQuota;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One tenant exceeds each of its limits, beside another. Both have a quota of 10 keys and 1 MB. */
@Tag("slow")
class TenantQuotaTest {
    private static final String EXCEEDED = "RESOURCE_EXHAUSTED actd: quota exceeded: ";
    private static final String HISTORY = EXCEEDED + "prefix \"ann/\" is limited to \\d+ bytes of history.*";

    @TempDir
    Path dir;

    private TestServer server;
    private Channel root;
    private Channel ann;
    private Channel bob;

    private void startWithSpace(long quotaBytes) throws Exception {
        var options = new TestServer.Options();
        options.quotaBytes = quotaBytes;
        start(options);
    }

    private void start(TestServer.Options options) throws Exception {
        server = ExtensionServer.start(
                dir, options, Map.of(), new QuotaExtension(), new RequestIdExtension(), new TimeTravelExtension());
        server.awaitFeatures();
        var auth = AuthGrpc.newBlockingStub(server.channel());
        for (var name : List.of("root", "ann", "bob")) {
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setPassword("p")
                    .build());
            auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
            auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                    .setUser(name)
                    .setRole(name)
                    .build());
            if (name.equals("root")) continue;
            var keys = Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setKey(bytes(name + "/"))
                    .setRangeEnd(bytes(name + "0"));
            auth.roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                    .setName(name)
                    .setPerm(keys)
                    .build());
            var quota =
                    Quota.newBuilder().setPrefix(keys.getKey()).setMaxKeys(10).setMaxBytes(1_000_000);
            ExtensionGrpc.newBlockingStub(server.channel())
                    .quotaSet(QuotaSetRequest.newBuilder().setQuota(quota).build());
        }
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        root = logIn("root");
        ann = logIn("ann");
        bob = logIn("bob");
    }

    @AfterEach
    void checkTheOtherTenant() throws Exception {
        try (var running = server) {
            for (int i = 0; i < 3; i++) put(bob, "bob/k", 100_000);
            grant(bob);
            assertFalse(running.member().state().alarms().any(AlarmType.NOSPACE));
        }
    }

    private Channel logIn(String user) {
        var login = AuthGrpc.newBlockingStub(server.channel())
                .authenticate(AuthenticateRequest.newBuilder()
                        .setName(user)
                        .setPassword("p")
                        .build());
        return with(server.channel(), "token", login.getToken());
    }

    private static Channel with(Channel channel, String name, String value) {
        var metadata = new Metadata();
        metadata.put(key(name), value);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private static ByteString incompressible(int length) {
        var value = new byte[length];
        new Random(1).nextBytes(value);
        return ByteString.copyFrom(value);
    }

    private static void put(Channel user, String key, int valueBytes) {
        KVGrpc.newBlockingStub(user)
                .put(PutRequest.newBuilder()
                        .setKey(bytes(key))
                        .setValue(incompressible(valueBytes))
                        .build());
    }

    private long delete(String key) {
        return KVGrpc.newBlockingStub(ann)
                .deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)).build())
                .getHeader()
                .getRevision();
    }

    private static void grant(Channel user) {
        LeaseGrpc.newBlockingStub(user)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build());
    }

    private void limit(RoleQuota.Builder quota) {
        ExtensionGrpc.newBlockingStub(root)
                .quotaSet(QuotaSetRequest.newBuilder()
                        .setRoleQuota(quota.setRole("ann"))
                        .build());
    }

    private static StatusRuntimeException repeatUntil(String error, IntConsumer request) {
        var failure = assertThrows(
                StatusRuntimeException.class, () -> IntStream.range(0, 1000).forEach(request));
        assertLinesMatch(
                List.of(error),
                List.of(failure.getStatus().getCode() + " "
                        + failure.getStatus().getDescription()));
        return failure;
    }

    @Test
    void overwritesOnASmallSpaceQuota_failUntilEachCompaction() throws Exception {
        startWithSpace(8 << 20);
        for (int round = 0; round < 4; round++) {
            repeatUntil(HISTORY, i -> put(ann, "ann/k", 900_000));
            put(bob, "bob/k", 1000);
            KVGrpc.newBlockingStub(root)
                    .compact(CompactionRequest.newBuilder()
                            .setRevision(delete("ann/k"))
                            .build());
            put(ann, "ann/k", 1);
            TestServer.await(
                    "the space is free",
                    () -> server.member().state().store().space().sizeBytes() < 2 << 20);
        }
    }

    @Test
    void deletedKeysAndLeasesOnASmallHeap_fail() throws Exception {
        var options = new TestServer.Options();
        options.environment = TestServer.environment(
                Clock.system(), MemoryBudgets.ofHeap(1 << 30).withLimit(MemoryBudgets.Budget.STATE, 100_000));
        start(options);

        repeatUntil(HISTORY, i -> {
            var key = "ann/" + i + "k".repeat(2000);
            put(ann, key, 0);
            delete(key);
        });
        var leases = EXCEEDED + "user \"ann\" is limited to \\d+ leases";
        repeatUntil(leases, i -> grant(ann));
        repeatUntil(leases, i -> LockGrpc.newBlockingStub(ann)
                .lock(LockRequest.newBuilder().setName(bytes("ann/" + i)).build()));
    }

    @Test
    void largeBranchThatIsNotTaken_raisesNoAlarm() throws Exception {
        startWithSpace(1 << 20);
        var txn = TxnRequest.newBuilder();
        txn.addFailureBuilder().getRequestPutBuilder().setKey(bytes("ann/k")).setValue(incompressible(1_200_000));

        repeatUntil(
                ".*database space exceeded", i -> KVGrpc.newBlockingStub(ann).txn(txn.build()));
    }

    @Test
    void undo_isJudgedByItsNetEffect() throws Exception {
        startWithSpace(2L << 30);
        var kv = KVGrpc.newBlockingStub(ann);
        for (int i = 0; i < 10; i++) put(ann, "ann/old" + i, 1);
        var old = DeleteRangeRequest.newBuilder()
                .setKey(bytes("ann/old"))
                .setRangeEnd(bytes("ann/ole"))
                .build();
        long full = kv.deleteRange(old).getHeader().getRevision() - 1;
        put(ann, "ann/new", 1);
        var undo = UndoRequest.newBuilder()
                .setRangeEnd(old.getRangeEnd())
                .setToRevision(full)
                .setUnchangedSince(full + 2);
        var stub = ExtensionGrpc.newBlockingStub(ann);
        assertEquals(
                EXCEEDED + "prefix \"ann/\" is limited to 10 keys",
                errorOf(() -> stub.undo(undo.setKey(old.getKey()).build())));
        assertEquals(10, stub.undo(undo.setKey(bytes("ann/")).build()).getCreated());
    }

    @Test
    void largeResultsForRequestIds_doNotFillTheStore() throws Exception {
        startWithSpace(4 << 20);
        var txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(bytes("ann/k"));
        txn.addSuccessBuilder().getRequestRangeBuilder().setKey(bytes("ann/").concat(incompressible(60_000)));

        for (int i = 0; i < 100; i++) {
            KVGrpc.newBlockingStub(with(ann, RequestId.HEADER, System.currentTimeMillis() + "-" + i))
                    .txn(txn.build());
            if (i % 3 == 0) flush();
        }

        assertTrue(RequestTable.of(server.member().state().current()).sizeBytes() < 300_000);
    }

    @Test
    void manySmallResultsAreEvicted_theirSpaceIsReclaimed() throws Exception {
        startWithSpace(2 << 20);
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(bytes("ann/").concat(incompressible(950)))
                .setPrevKv(true)
                .build();

        for (int i = 0; i < 2500; i++) {
            KVGrpc.newBlockingStub(with(ann, RequestId.HEADER, System.currentTimeMillis() + "-" + i))
                    .deleteRange(delete);
            if (i % 50 == 0) flush();
        }

        TestServer.await("the space is free", () -> {
            delete("ann/k");
            flush();
            return server.member().state().store().space().sizeBytes() < 1 << 20;
        });
    }

    private void flush() {
        var flushed = new CompletableFuture<Boolean>();
        server.member().afterFlush().thenRun(() -> flushed.complete(true));
        flushed.join();
    }

    @Test
    void writeRateExceeded_failsOnlyWritesAndTellsWhenToRetry() throws Exception {
        startWithSpace(0);
        limit(RoleQuota.newBuilder().setMaxWriteBytesPerSecond(1));

        var failure = repeatUntil(
                "RESOURCE_EXHAUSTED actd: rate limit exceeded: user \"ann\" is limited to 1 written bytes per second",
                i -> put(ann, "ann/k", 1000));
        assertTrue(Long.parseLong(failure.getTrailers().get(key("grpc-retry-pushback-ms"))) > 0);
        var list = QuotaListRequest.getDefaultInstance();
        assertEquals(1, ExtensionGrpc.newBlockingStub(ann).quotaList(list).getRoleQuotasCount());
        assertEquals(0, ExtensionGrpc.newBlockingStub(bob).quotaList(list).getRoleQuotasCount());
        var renewals = new ReceivedResponses<LeaseKeepAliveRequest, LeaseKeepAliveResponse>();
        LeaseGrpc.newStub(ann)
                .leaseKeepAlive(renewals)
                .onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
        assertEquals(7, renewals.next().getID());
        limit(RoleQuota.newBuilder());
        put(ann, "ann/k", 1);
    }

    @Test
    void watchesBeyondTheLimit_areRejectedUntilOthersEnd() throws Exception {
        startWithSpace(0);
        limit(RoleQuota.newBuilder().setMaxWatches(1));
        var create = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes("ann/k")))
                .build();
        var first = new ReceivedResponses<WatchRequest, WatchResponse>();
        var second = new ReceivedResponses<WatchRequest, WatchResponse>();
        var toFirst = WatchGrpc.newStub(ann).watch(first);
        var toSecond = WatchGrpc.newStub(ann).watch(second);
        toFirst.onNext(create);
        assertFalse(first.next().getCanceled());

        toSecond.onNext(create);
        assertEquals(
                "actd: quota exceeded: user \"ann\" is limited to 1 watches",
                second.next().getCancelReason());
        var observed = ElectionGrpc.newBlockingStub(ann)
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .observe(LeaderRequest.newBuilder().setName(bytes("ann/e")).build());
        assertLinesMatch(List.of(".* is limited to 1 watches"), List.of(errorOf(observed::next)));

        toFirst.onNext(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.getDefaultInstance())
                .build());
        assertTrue(first.next().getCanceled());
        toSecond.onNext(create);
        assertFalse(second.next().getCanceled());

        second.cancel();
        TestServer.await("the closed stream's watch is free", () -> {
            toFirst.onNext(create);
            return !assertDoesNotThrow(first::next).getCanceled();
        });
    }
}
