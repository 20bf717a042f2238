package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.member.MemberApi;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthEnableResponse;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserAddResponse;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserGrantRoleResponse;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseRevokeResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.election.CampaignRequest;
import io.actd.protocol.election.CampaignResponse;
import io.actd.protocol.election.LeaderKey;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.election.LeaderResponse;
import io.actd.protocol.election.ResignRequest;
import io.actd.protocol.election.ResignResponse;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.LockResponse;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.protocol.lock.UnlockResponse;
import io.actd.requests.StreamOperation;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Waiting Lock and Campaign calls, in cases that the recorded scenarios cannot show or that etcd handles poorly. */
class WaitingCallersTest {
    private static final ByteString NAME = TestServer.bytes("l");
    private static final ByteString MEGABYTE = ByteString.copyFrom(new byte[1_000_000]);
    private static final String TOO_MANY = "UNKNOWN etcdserver: too many requests";

    private final AtomicInteger watches = new AtomicInteger();
    private final MemoryBudgets memory =
            MemoryBudgets.ofHeap(128 << 20).withLimit(MemoryBudgets.Budget.LONG_LIVED, 6_700_000);
    private final MemoryBudgets.Share openCalls = memory.of(MemoryBudgets.Budget.LONG_LIVED);
    private TestServer server;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(
                dir, TestApiConfig.defaults("3.7.1"), ApiMetrics.NONE, 2L << 30, this::countingWatches);
    }

    private MemberApi countingWatches(MemberApi member) {
        return (MemberApi) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MemberApi.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("watchHub")) watches.incrementAndGet();
                    if (method.getName().equals("memory")) return memory;
                    return method.invoke(member, arguments);
                });
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    private void lease(long id) {
        var grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build();
        server.call("etcdserverpb.Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance());
    }

    private ReceivedResponses<LockRequest, LockResponse> lock(long lease, CallOptions options, String... token) {
        var request = LockRequest.newBuilder().setName(NAME).setLease(lease).build();
        var metadata = new Metadata();
        if (token.length > 0) metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token[0]);
        var channel = io.grpc.ClientInterceptors.intercept(
                server.channel(), MetadataUtils.newAttachHeadersInterceptor(metadata));
        var responses = new ReceivedResponses<LockRequest, LockResponse>();
        var method = TestServer.unary(
                "v3lockpb.Lock/Lock", LockRequest.getDefaultInstance(), LockResponse.getDefaultInstance());
        ClientCalls.asyncUnaryCall(channel.newCall(method, options), request, responses);
        return responses;
    }

    private void unlock(ByteString key) {
        server.call(
                "v3lockpb.Lock/Unlock",
                UnlockRequest.newBuilder().setKey(key).build(),
                UnlockResponse.getDefaultInstance());
    }

    private long keys() {
        var all = RangeRequest.newBuilder()
                .setKey(TestServer.bytes("l/"))
                .setRangeEnd(TestServer.bytes("l0"))
                .build();
        return server.member().state().store().count(KeyRange.of(all.getKey(), all.getRangeEnd()));
    }

    @Test
    @Tag("slow")
    void eachRelease_wakesTheNextWaiter() throws Exception { // spec LK-5
        List<ReceivedResponses<LockRequest, LockResponse>> calls = new ArrayList<>();
        for (int i = 1; i <= 200; i++) {
            lease(i);
            calls.add(lock(i, CallOptions.DEFAULT));
            long expected = i;
            TestServer.await("the caller is queued", () -> keys() == expected);
        }
        for (int i = 0; i < calls.size(); i++) {
            var key = calls.get(i).next().getKey();
            assertEquals(TestServer.bytes("l/" + Integer.toHexString(i + 1)), key);
            if (i + 1 < calls.size()) assertTrue(calls.get(i + 1).isQuiet());
            unlock(key);
        }
        assertEquals(calls.size() - 1, watches.get(), "one watch for each caller that waited");
    }

    @Test
    void waitersDeadlineExpires_itsKeyIsDeleted() throws Exception { // spec LK-8
        lease(1);
        lease(2);
        lock(1, CallOptions.DEFAULT).next();
        var late = lock(2, CallOptions.DEFAULT.withDeadlineAfter(500, TimeUnit.MILLISECONDS));
        assertTrue(late.status().startsWith("DEADLINE_EXCEEDED"));
        TestServer.await("the key is deleted", () -> keys() == 1);
    }

    @Test
    void serverStops_waitersFail() throws Exception { // spec W-33
        lease(1);
        lease(2);
        lock(1, CallOptions.DEFAULT).next();
        var second = lock(2, CallOptions.DEFAULT);
        TestServer.await("the caller is queued", () -> keys() == 2);
        server.stopServing(Duration.ofMinutes(1));
        assertTrue(second.status().endsWith("etcdserver: server stopped"));
    }

    @Test
    void waiterCancelsWithAuthEnabled_itsKeyIsDeleted() throws Exception { // spec LK-8
        var token = root();
        lease(1, token);
        lease(2, token);
        lock(1, CallOptions.DEFAULT, token).next();
        var second = lock(2, CallOptions.DEFAULT, token);
        TestServer.await("the caller is queued", () -> keys() == 2);
        second.cancel();
        TestServer.await("the key is deleted", () -> keys() == 1);
    }

    private String root() {
        var add = AuthUserAddRequest.newBuilder()
                .setName("root")
                .setPassword("pw")
                .build();
        server.call("etcdserverpb.Auth/UserAdd", add, AuthUserAddResponse.getDefaultInstance());
        var grant = AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build();
        server.call("etcdserverpb.Auth/UserGrantRole", grant, AuthUserGrantRoleResponse.getDefaultInstance());
        server.call(
                "etcdserverpb.Auth/AuthEnable",
                AuthEnableRequest.getDefaultInstance(),
                AuthEnableResponse.getDefaultInstance());
        var login = AuthenticateRequest.newBuilder()
                .setName("root")
                .setPassword("pw")
                .build();
        return server.call("etcdserverpb.Auth/Authenticate", login, AuthenticateResponse.getDefaultInstance())
                .getToken();
    }

    private void lease(long id, String token) {
        var grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build();
        server.callWith(
                "token", token, "etcdserverpb.Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance());
    }

    @Test
    void campaignerLosesItsKey_failsAtOnce() throws Exception { // spec EL-10
        lease(1);
        lease(2);
        campaign(1).next();
        var second = campaign(2);
        TestServer.await("the caller is queued", () -> keys() == 2);
        unlock(TestServer.bytes("l/2"));
        assertEquals("UNKNOWN mutex: session is expired", second.status());
    }

    private ReceivedResponses<CampaignRequest, CampaignResponse> campaign(long lease) {
        return campaign(server.channel(), lease, ByteString.EMPTY);
    }

    private static ReceivedResponses<CampaignRequest, CampaignResponse> campaign(
            Channel channel, long lease, ByteString value) {
        var request = CampaignRequest.newBuilder()
                .setName(NAME)
                .setLease(lease)
                .setValue(value)
                .build();
        var method = TestServer.unary(
                "v3electionpb.Election/Campaign",
                CampaignRequest.getDefaultInstance(),
                CampaignResponse.getDefaultInstance());
        var responses = new ReceivedResponses<CampaignRequest, CampaignResponse>();
        ClientCalls.asyncUnaryCall(channel.newCall(method, CallOptions.DEFAULT), request, responses);
        return responses;
    }

    private void resign(LeaderKey leader) {
        server.call(
                "v3electionpb.Election/Resign",
                ResignRequest.newBuilder().setLeader(leader).build(),
                ResignResponse.getDefaultInstance());
    }

    @Test
    void resigningWithoutALease_leavesNoneBehind() throws Exception { // spec EL-7
        lease(1);
        resign(campaign(1).next().getLeader().toBuilder().clearLease().build());
        var leases = server.call(
                "etcdserverpb.Lease/LeaseLeases",
                LeaseLeasesRequest.getDefaultInstance(),
                LeaseLeasesResponse.getDefaultInstance());
        assertEquals(1, leases.getLeasesCount());
    }

    @Test
    void unauthenticatedObserver_isRejected() throws Exception { // spec EL-9
        root();
        assertEquals(
                "UNKNOWN etcdserver: user name is empty",
                observe(server.channel()).status());
    }

    private static ReceivedResponses<LeaderRequest, LeaderResponse> observe(Channel channel) {
        var method = TestServer.method(
                io.grpc.MethodDescriptor.MethodType.SERVER_STREAMING,
                "v3electionpb.Election/Observe",
                LeaderRequest.getDefaultInstance(),
                LeaderResponse.getDefaultInstance());
        var observer = new ReceivedResponses<LeaderRequest, LeaderResponse>();
        ClientCalls.asyncServerStreamingCall(
                channel.newCall(method, CallOptions.DEFAULT),
                LeaderRequest.newBuilder().setName(NAME).build(),
                observer);
        return observer;
    }

    @Test
    void waitersLeaseIsRevoked_onlyThatWaiterFails() throws Exception { // spec LK-6
        var calls = new ArrayList<ReceivedResponses<LockRequest, LockResponse>>();
        for (int lease = 1; lease <= 3; lease++) {
            lease(lease);
            calls.add(lock(lease, CallOptions.DEFAULT));
            TestServer.await("the caller is queued", () -> keys() == calls.size());
        }
        var revoke = LeaseRevokeRequest.newBuilder().setID(2).build();
        server.call("etcdserverpb.Lease/LeaseRevoke", revoke, LeaseRevokeResponse.getDefaultInstance());
        assertEquals("UNKNOWN mutex: session is expired", calls.get(1).status());
        assertTrue(calls.get(2).isQuiet());
        unlock(calls.get(0).next().getKey());
        assertEquals(TestServer.bytes("l/3"), calls.get(2).next().getKey());
        TestServer.await("memory is free", () -> openCalls.usedBytes() == 0);
    }

    @Test
    void largeWaiters_areLimitedPerConnectionAndClient() throws Exception {
        for (int lease = 1; lease <= 9; lease++) lease(lease);
        campaign(1).next();
        var channels = List.of(server.newChannel(), server.newChannel());
        openCalls.acquire(200_000); // so that no threshold is a multiple of a waiter
        long lease = 1;
        for (var channel : channels) {
            for (int i = 0; i < (channel == channels.getFirst() ? 4 : 1); i++) {
                long before = openCalls.usedBytes();
                campaign(channel, ++lease, MEGABYTE);
                TestServer.await("it waits", () -> openCalls.usedBytes() > before);
            }
            assertEquals(TOO_MANY, campaign(channel, 8, MEGABYTE).status());
            TestServer.await("its key is deleted", () -> keys() == 1 + openCalls.usedBytes() / MEGABYTE.size());
        }
        assertEquals(TOO_MANY, campaign(server.channel(), 9, MEGABYTE).status());
        channels.forEach(channel -> channel.shutdownNow());
        openCalls.release(200_000);
        TestServer.await("all is free", () -> openCalls.usedBytes() == 0 && keys() == 1);
    }

    @Test
    void observersOfALargeLeader_areLimited() throws Exception {
        lease(1);
        campaign(server.channel(), 1, MEGABYTE).next();
        var observers = new ArrayList<ReceivedResponses<LeaderRequest, LeaderResponse>>();
        for (int i = 0; i < 4; i++) {
            observers.add(observe(server.channel()));
            assertEquals(MEGABYTE, observers.getLast().next().getKv().getValue());
        }
        assertEquals(TOO_MANY, observe(server.channel()).status());
        observers.forEach(ReceivedResponses::cancel);
        TestServer.await("memory is free", () -> openCalls.usedBytes() == 0);
    }

    @Test
    void budgetIsFull_aFreeLockAndOneKeepAliveStreamAreStillServed() throws Exception {
        lease(1);
        openCalls.acquire(2 * openCalls.limitBytes());
        lock(1, CallOptions.DEFAULT).next();
        assertEquals(600, keepAlive(1).next().getTTL());
        assertEquals(TOO_MANY, keepAlive(1).status());
        openCalls.release(2 * openCalls.limitBytes());
        var second = keepAlive(1);
        second.next();
        assertEquals(StreamOperation.STREAM_BYTES, openCalls.usedBytes());
        second.cancel();
        TestServer.await("memory is free", () -> openCalls.usedBytes() == 0);
    }

    private ReceivedResponses<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlive(long lease) {
        var method = TestServer.method(
                io.grpc.MethodDescriptor.MethodType.BIDI_STREAMING,
                "etcdserverpb.Lease/LeaseKeepAlive",
                LeaseKeepAliveRequest.getDefaultInstance(),
                LeaseKeepAliveResponse.getDefaultInstance());
        var responses = new ReceivedResponses<LeaseKeepAliveRequest, LeaseKeepAliveResponse>();
        ClientCalls.asyncBidiStreamingCall(server.channel().newCall(method, CallOptions.DEFAULT), responses)
                .onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        return responses;
    }
}
