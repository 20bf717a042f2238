package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterators;
import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.actd.actors.api.Fitness;
import io.actd.actors.api.Problem;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.EquivalentAddressGroup;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a member refuses the calls of each kind of client (ADR 26). */
class FailoverTest {
    private static final PutRequest PUT =
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    private static final RangeRequest LOCAL_GET =
            RangeRequest.newBuilder().setKey(PUT.getKey()).setSerializable(true).build();
    private static final String NO_CONNECTION = "there is no connection available";

    private final List<ManagedChannel> channels = new ArrayList<>();
    private TestServer server;
    private FaultInjectingMember member;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir, Clock.system(), api -> member = new FaultInjectingMember(api));
    }

    @AfterEach
    void stop() throws Exception {
        channels.forEach(ManagedChannel::shutdownNow);
        server.close();
    }

    @Test
    void goClient_isRefusedWithTheTextThatItRetries() throws Exception {
        var channel = goClient(false);
        var watch = watch(channel);
        var kv = KVGrpc.newBlockingStub(channel);

        cutOff();

        var refusal = assertThrows(StatusRuntimeException.class, () -> kv.put(PUT));
        assertEquals("UNAVAILABLE: " + NO_CONNECTION, refusal.getMessage());
        assertEquals(EtcdError.MEMBER_CUT_OFF.text(), refusal.getTrailers().get(header("actd-reason")));
        assertEquals("UNAVAILABLE " + NO_CONNECTION, watch.status());
        assertEquals(0, kv.range(LOCAL_GET).getCount());
        var snapshot = MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
        assertTrue(Iterators.size(snapshot) > 0);
    }

    @Test
    void goClientKeepsReturning_callsThatRequireALeaderGetEtcdsError() throws Exception {
        var kv = KVGrpc.newBlockingStub(goClient(true));
        cutOff();

        for (Executable call : List.<Executable>of(
                () -> kv.put(PUT),
                () -> kv.range(LOCAL_GET.toBuilder().setSerializable(false).build()))) {
            assertEquals(NO_CONNECTION, errorOf(call));
            TestServer.await("etcd's error", () -> errorOf(call).equals(EtcdError.NO_LEADER.text()));
        }
    }

    @Test
    void goClientKeepsReturning_watchIsAcceptedButDoesNotStay() throws Exception {
        var channel = goClient(false);
        cutOff();

        TestServer.await("a watch is accepted", () -> {
            var watch = ClientCalls.blockingServerStreamingCall(
                    channel, WatchGrpc.getWatchMethod(), CallOptions.DEFAULT, StreamCallsTest.create("k"));
            var responses = new ArrayList<WatchResponse>();
            assertEquals(NO_CONNECTION, errorOf(() -> watch.forEachRemaining(responses::add)));
            return !responses.isEmpty();
        });
    }

    @Test
    void grpcJavaClient_keepsAWatchUntilItKnowsItsRevision() throws Exception { // spec W-40
        var watch = watch(connect("grpc-java-netty"));
        cutOff();
        member.report(Fitness.WELL);

        assertEquals(200, post("kv/put", "{\"key\":\"aw==\"}"));
        assertEquals(1, watch.next().getEventsCount());

        TestServer.await("the stream ends", () -> {
            cutOff();
            return !watch.isQuiet();
        });
        assertEquals("UNAVAILABLE " + EtcdError.MEMBER_CUT_OFF.text(), watch.status());
    }

    @Test
    void goClientKeepsReturning_loginWaitsAsLongAsTheStreamThatNeedsIt() throws Exception {
        var channel = goClient(true);
        Executable login =
                () -> AuthGrpc.newBlockingStub(channel).authenticate(AuthenticateRequest.getDefaultInstance());
        cutOff();

        TestServer.await("a Put gets etcd's error", () -> {
            assertEquals(NO_CONNECTION, errorOf(login));
            return errorOf(() -> KVGrpc.newBlockingStub(channel).put(PUT)).equals(EtcdError.NO_LEADER.text());
        });
        assertEquals(NO_CONNECTION, errorOf(login));
    }

    @Test
    void keepAlivesKeepReturning_areRefusedAfterAPause() throws Exception {
        var channel = goClient(false);
        cutOff();

        TestServer.await("later calls overtake the refusal", () -> {
            var keepAlive = ClientCalls.futureUnaryCall(
                    channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT),
                    LeaseKeepAliveRequest.getDefaultInstance());
            for (int i = 0; i < 5; i++) KVGrpc.newBlockingStub(channel).range(LOCAL_GET);
            boolean overtaken = !keepAlive.isDone();
            assertEquals(NO_CONNECTION, errorOf(keepAlive::get));
            return overtaken;
        });
    }

    @Test
    void electionRuns_watchThatRequiresALeaderIsAccepted() throws Exception {
        member.report(new Fitness(Set.of(Problem.NO_LEADER), true, 0, 0));
        var watch = watch(goClient(true));

        member.loseLeader(true);

        assertEquals("UNAVAILABLE etcdserver: no leader", watch.status());
    }

    @ParameterizedTest
    @ValueSource(strings = {"pick_first", "round_robin"})
    void grpcJavaClient_movesWithoutAFailure(String policy, @TempDir Path dir) throws Exception {
        try (var other = TestServer.start(dir)) {
            var kv = KVGrpc.newFutureStub(balanced(policy, server, other));
            TestServer.await("both are used", () -> {
                Futures.getUnchecked(kv.put(PUT));
                return revision(server) > 1 && (policy.equals("pick_first") || revision(other) > 1);
            });
            long before = revision(other);

            cutOff();

            Futures.allAsList(Stream.generate(() -> kv.put(PUT)).limit(100).toList())
                    .get();
            assertEquals(before + 100, revision(other));
        }
    }

    @Test
    void unknownClient_keepsItsWatchAndWaitsAsInEtcd() throws Exception {
        var channel = connect("grpc-python/1.60.0");
        var watch = watch(channel);

        cutOff();

        var failure = assertThrows(StatusRuntimeException.class, () -> KVGrpc.newBlockingStub(channel)
                .put(PUT));
        assertEquals("DEADLINE_EXCEEDED: context deadline exceeded", failure.getMessage());
        member.report(Fitness.WELL);
        KVGrpc.newBlockingStub(channel).put(PUT);
        assertEquals(1, watch.next().getEventsCount());
    }

    @Test
    void jsonClient_seesItsConnectionClosed() throws Exception {
        cutOff();

        assertThrows(IOException.class, () -> post("kv/put", "{\"key\":\"aw==\"}"));
        assertThrows(IOException.class, () -> post("lease/keepalive", "{\"ID\":1}"));
        assertEquals(200, post("kv/range", "{\"key\":\"aw==\",\"serializable\":true}"));
        assertEquals(200, post("maintenance/status", "{}"));
    }

    @Test
    void slowMember_failsItsHealthCheckAndServesEverything() throws Exception {
        var channel = goClient(true);
        var watch = watch(channel);
        var health = HealthGrpc.newBlockingStub(channel).watch(HealthCheckRequest.getDefaultInstance());
        assertEquals(HealthCheckResponse.ServingStatus.SERVING, health.next().getStatus());

        member.report(new Fitness(Set.of(Problem.SLOW_CPU, Problem.LOW_DISK), true, 0, 1));

        assertEquals(
                HealthCheckResponse.ServingStatus.NOT_SERVING, health.next().getStatus());
        assertEquals(200, post("kv/put", "{\"key\":\"aw==\"}"));
        assertEquals(1, watch.next().getEventsCount());
    }

    @Test
    void storeIsCorrupt_leasesAreStillRenewed() throws Exception {
        assertEquals(200, post("lease/grant", "{\"ID\":1,\"TTL\":60}"));

        server.member().state().maintenance().markCorrupt("a test says so");

        assertEquals(200, post("lease/keepalive", "{\"ID\":1}"));
    }

    @Test
    void storeIsCorruptWithAuthentication_renewalsAreNotAuthorizedByIt() throws Exception {
        post("auth/user/add", "{\"name\":\"root\",\"password\":\"secret\"}");
        post("auth/role/add", "{\"name\":\"root\"}");
        post("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
        assertEquals(200, post("auth/enable", "{}"));

        server.member().state().maintenance().markCorrupt("a test says so");

        assertEquals(503, post("lease/keepalive", "{\"ID\":1}"));
    }

    private static String errorOf(Executable call) {
        return Status.fromThrowable(assertThrows(Exception.class, call)).getDescription();
    }

    private void cutOff() {
        member.report(new Fitness(Set.of(Problem.CUT_OFF, Problem.NO_LEADER), true, 1, 0));
    }

    private static long revision(TestServer of) {
        return of.member().state().store().revision();
    }

    private static ReceivedResponses<WatchRequest, WatchResponse> watch(Channel channel) throws Exception {
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        StreamCallsTest.watch(channel, responses).onNext(StreamCallsTest.create("k"));
        assertTrue(responses.next().getCreated());
        return responses;
    }

    private int post(String path, String body) throws IOException, InterruptedException {
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/" + path));
            return http.send(
                            request.POST(HttpRequest.BodyPublishers.ofString(body))
                                    .build(),
                            HttpResponse.BodyHandlers.discarding())
                    .statusCode();
        }
    }

    private Channel goClient(boolean requiresLeader) {
        var headers = new Metadata();
        headers.put(header("client-api-version"), "3.7");
        headers.put(header("hasleader"), Boolean.toString(requiresLeader));
        return ClientInterceptors.intercept(
                connect("grpc-go/1.70.0"), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static Metadata.Key<String> header(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private Channel connect(String userAgent) {
        channels.add(NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                .usePlaintext()
                .userAgent(userAgent)
                .build());
        return channels.getLast();
    }

    @SuppressWarnings("deprecation") // the alternative is a global registry
    private Channel balanced(String policy, TestServer... servers) {
        var addresses = Stream.of(servers)
                .map(each -> new EquivalentAddressGroup(new InetSocketAddress("127.0.0.1", each.port())))
                .toList();
        var resolver = new NameResolver() {
            @Override
            public String getServiceAuthority() {
                return "cluster";
            }

            @Override
            public void start(Listener2 listener) {
                listener.onResult(
                        ResolutionResult.newBuilder().setAddresses(addresses).build());
            }

            @Override
            public void shutdown() {}
        };
        var factory = new NameResolver.Factory() {
            @Override
            public NameResolver newNameResolver(URI target, NameResolver.Args args) {
                return resolver;
            }

            @Override
            public String getDefaultScheme() {
                return "list";
            }
        };
        channels.add(NettyChannelBuilder.forTarget("cluster")
                .nameResolverFactory(factory)
                .defaultLoadBalancingPolicy(policy)
                .usePlaintext()
                .build());
        return channels.getLast();
    }
}
