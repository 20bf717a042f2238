package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Empty;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.AuthStatusResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.Rpc;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.lock.LockResponse;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls during leader loss, quota exhaustion and shutdown, and the metrics they produce. */
class UnavailableMemberTest {
    private static ApiConfig config(Duration electionTimeout) {
        var settings = new TestApiConfig();
        settings.electionTimeout = electionTimeout;
        return settings.build("3.6.0");
    }

    /** Counts handled calls by {@code method code}. */
    private static final class CountingMetrics implements ApiMetrics {
        final Map<String, Integer> handled = new ConcurrentHashMap<>();

        @Override
        public Rpc rpc(MethodDescriptor method) {
            return new Rpc() {
                @Override
                public void recordHandled(int code, long startNanos) {
                    handled.merge(method.getName() + " " + code, 1, Integer::sum);
                }
            };
        }
    }

    @Test
    void leaderRequiredButLost_failsStreamsAndRejectsCalls(@TempDir Path dir) throws Exception { // spec MD-2, O-3, W-29
        var view = new CompletableFuture<FaultInjectingMember>();
        try (var server = TestServer.start(dir, config(Duration.ofMillis(50)), ApiMetrics.NONE, 0, api -> {
            view.complete(new FaultInjectingMember(api));
            return view.join();
        })) {
            var metadata = new Metadata();
            metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
            var requiringLeader =
                    ClientInterceptors.intercept(server.channel(), MetadataUtils.newAttachHeadersInterceptor(metadata));
            var strict = new ReceivedResponses<WatchRequest, WatchResponse>();
            StreamCallsTest.watch(requiringLeader, strict).onNext(StreamCallsTest.create("k"));
            var relaxed = new ReceivedResponses<WatchRequest, WatchResponse>();
            StreamCallsTest.watch(server.channel(), relaxed).onNext(StreamCallsTest.create("k"));
            assertTrue(strict.next().getCreated());
            assertTrue(relaxed.next().getCreated());

            view.join().loseLeader(true);
            assertEquals("UNAVAILABLE etcdserver: no leader", strict.status());
            var status = server.call( // spec MT-9, MT-10
                    "etcdserverpb.Maintenance/Status",
                    StatusRequest.getDefaultInstance(),
                    StatusResponse.getDefaultInstance());
            assertEquals(0, status.getLeader());
            assertEquals(List.of("etcdserver: no leader"), status.getErrorsList());
            assertTrue(relaxed.isQuiet());
            var range = RangeRequest.newBuilder()
                    .setKey(bytes("k"))
                    .setSerializable(true)
                    .build();
            assertEquals(
                    "UNAVAILABLE etcdserver: no leader",
                    errorOf(() -> server.callWith(
                            "hasleader", "true", "etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance())));
            assertEquals(0, new TestCalls(server).range(range).getCount());
            var current = range.toBuilder().setSerializable(false).build();
            assertEquals(
                    "UNAVAILABLE etcdserver: request timed out", errorOf(() -> new TestCalls(server).range(current)));
            var calls = Map.of( // spec LM-1, errors.md §9
                    "etcdserverpb.Maintenance/Alarm", AlarmResponse.getDefaultInstance(),
                    "etcdserverpb.Auth/AuthStatus", AuthStatusResponse.getDefaultInstance(),
                    "v3lockpb.Lock/Lock", LockResponse.getDefaultInstance());
            calls.forEach((method, response) -> assertEquals(
                    "DEADLINE_EXCEEDED context deadline exceeded",
                    errorOf(() -> server.call(method, Empty.getDefaultInstance(), response))));
            var late = new ReceivedResponses<WatchRequest, WatchResponse>();
            StreamCallsTest.watch(requiringLeader, late).onNext(StreamCallsTest.create("k"));
            assertEquals("UNAVAILABLE etcdserver: no leader", late.status());
        }
    }

    @Test
    void stoppingServer_tellsHealthWatchers(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir)) {
            var responses = StreamCallsTest.serverStream(
                    server.channel(),
                    "grpc.health.v1.Health/Watch",
                    HealthCheckRequest.getDefaultInstance(),
                    HealthCheckResponse.getDefaultInstance());
            assertEquals(
                    HealthCheckResponse.ServingStatus.SERVING, responses.next().getStatus());
            server.api().announceShutdown();
            assertEquals(
                    HealthCheckResponse.ServingStatus.NOT_SERVING,
                    responses.next().getStatus());
        }
    }

    @Test
    void stoppingServer_failsWatchesAsUnavailable(@TempDir Path dir) throws Exception { // spec W-33, OP-82
        var metrics = new CountingMetrics();
        try (var server = TestServer.start(dir, config(Duration.ofSeconds(1)), metrics, 0, api -> api)) {
            var left = new ReceivedResponses<WatchRequest, WatchResponse>();
            StreamCallsTest.watch(server.channel(), left).onNext(StreamCallsTest.create("k"));
            assertTrue(left.next().getCreated());
            left.cancel();
            TestServer.await("the cancelled watch is counted", () -> metrics.handled.getOrDefault("Watch 1", 0) == 1);
            new TestCalls(server).put("k", "v");
            TestServer.await("the put is counted", () -> metrics.handled.getOrDefault("Put 0", 0) == 1);

            var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
            StreamCallsTest.watch(server.channel(), responses).onNext(StreamCallsTest.create("k"));
            assertTrue(responses.next().getCreated());
            server.stopServing(Duration.ofSeconds(2)).toCompletableFuture().get(60, TimeUnit.SECONDS);
            assertEquals("UNAVAILABLE etcdserver: server stopped", responses.status());
        }
    }
}
