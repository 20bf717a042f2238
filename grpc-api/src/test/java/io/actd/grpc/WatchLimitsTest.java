package io.actd.grpc;

import static io.actd.grpc.StreamCallsTest.create;
import static io.actd.grpc.StreamCallsTest.watch;
import static io.actd.grpc.TestServer.await;
import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.election.LeaderResponse;
import io.actd.requests.Limit;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The memory for watches, and responses that are sent from the store (spec W-36, W-37). */
class WatchLimitsTest {
    private static final String LONG_KEY = "k".repeat(10_000);
    private static final AtomicInteger LIMITED = new AtomicInteger();

    private static TestServer server;
    private static MemoryBudgets.Share watchers;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var metrics = new ApiMetrics() {
            @Override
            public void recordLimitExceeded(Limit limit) {
                if (limit == Limit.WATCHES) LIMITED.incrementAndGet();
            }
        };
        server = TestServer.start(dir, TestApiConfig.defaults("3.6.0"), metrics, 2L << 30, api -> api);
        watchers = server.member().memory().of(MemoryBudgets.Budget.LONG_LIVED);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    @AfterEach
    void awaitMemoryReleased() throws Exception {
        await("no memory for watches", () -> watchers.usedBytes() == 0);
    }

    /** Leaves only so much of a share free while the test runs. */
    private static AutoCloseable leaveFree(MemoryBudgets.Share share, long bytes) {
        long taken = share.limitBytes() - bytes;
        share.acquire(taken);
        return () -> share.release(taken);
    }

    /** Creates watches until one is rejected, and returns that response. */
    private static WatchResponse fill(
            StreamObserver<WatchRequest> requests, ReceivedResponses<WatchRequest, WatchResponse> responses)
            throws InterruptedException {
        for (int i = 0; i < 1000; i++) {
            requests.onNext(create(LONG_KEY + i));
            var response = responses.next();
            if (response.getCanceled()) return response;
        }
        throw new AssertionError("no watch was rejected");
    }

    @Test
    void connectionAtItsLimit_onlyItsWatchesAreRejected() throws Exception {
        var otherConnection = server.newChannel();
        try (var tight = leaveFree(watchers, 1 << 20)) {
            var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
            var requests = watch(server.channel(), responses);
            int limitedBefore = LIMITED.get();
            var rejected = fill(requests, responses);
            assertTrue(rejected.getCreated());
            assertEquals(-1, rejected.getWatchId());
            assertEquals(EtcdError.TOO_MANY_WATCHES.text(), rejected.getCancelReason());
            assertEquals(limitedBefore + 1, LIMITED.get());

            var other = new ReceivedResponses<WatchRequest, WatchResponse>();
            watch(otherConnection, other).onNext(create(LONG_KEY));
            assertFalse(other.next().getCanceled());
            other.cancel();

            for (int id = 0; id < 10; id++) {
                var cancel = WatchCancelRequest.newBuilder().setWatchId(id);
                requests.onNext(
                        WatchRequest.newBuilder().setCancelRequest(cancel).build());
                assertEquals(id, responses.next().getWatchId());
            }
            requests.onNext(create(LONG_KEY));
            assertFalse(responses.next().getCanceled());
            responses.cancel();
        } finally {
            otherConnection.shutdownNow();
        }
    }

    @Test
    void invalidCreateRequest_holdsNoMemory() throws Exception {
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        var requests = watch(server.channel(), responses);
        requests.onNext(create("a"));
        responses.next();
        long before = watchers.usedBytes();
        var empty = WatchCreateRequest.newBuilder().setKey(bytes(LONG_KEY)).setRangeEnd(bytes("a"));
        requests.onNext(WatchRequest.newBuilder().setCreateRequest(empty).build());
        assertTrue(responses.next().getCanceled());
        assertEquals(before, watchers.usedBytes());
        responses.cancel();
    }

    @Test
    void noMemory_newStreamAndObserverFail() throws Exception {
        try (var full = leaveFree(watchers, -watchers.limitBytes())) {
            var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
            watch(server.channel(), responses).onNext(create("a"));
            assertEquals("RESOURCE_EXHAUSTED " + EtcdError.TOO_MANY_WATCHES.text(), responses.status());
        }
        try (var onlyTheReserve = leaveFree(watchers, 0)) {
            var request = LeaderRequest.newBuilder()
                    .setName(bytes(LONG_KEY.repeat(30)))
                    .build();
            var observer = StreamCallsTest.serverStream(
                    server.channel(), "v3electionpb.Election/Observe", request, LeaderResponse.getDefaultInstance());
            assertEquals("UNKNOWN " + EtcdError.TOO_MANY_REQUESTS.text(), observer.status());
        }
    }

    @Test
    void responseFromTheStore_equalsInMemoryResponseInEveryEncoding() throws Exception {
        var calls = new TestCalls(server);
        for (int i = 0; i < 30; i++) calls.put("big/" + i, "v".repeat(i % 3 == 0 ? 40_000 + i : 1000));
        var all = DeleteRangeRequest.newBuilder().setKey(bytes("big/")).setRangeEnd(bytes("big0"));
        long revision = calls.delete(all.build()).getHeader().getRevision();
        var create = WatchCreateRequest.newBuilder()
                .setKey(all.getKey())
                .setRangeEnd(all.getRangeEnd())
                .setStartRevision(revision)
                .setPrevKv(true)
                .build();
        var response = overGrpc(create);
        var line = overHttp(create);
        assertEquals(30, response.getEventsCount());
        assertEquals(line, overWebSocket(create));
        try (var full = leaveFree(server.member().memory().of(MemoryBudgets.Budget.WATCH_EVENTS), 0)) {
            assertEquals(response, overGrpc(create));
            assertEquals(line, overHttp(create));
            assertEquals(line, overWebSocket(create));
        }
    }

    private static WatchResponse overGrpc(WatchCreateRequest create) throws InterruptedException {
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        watch(server.channel(), responses)
                .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
        responses.next();
        var events = responses.next();
        responses.cancel();
        return events;
    }

    private static String json(WatchCreateRequest create) {
        return "{\"create_request\":{\"key\":\"%s\",\"range_end\":\"%s\",\"start_revision\":%d,\"prev_kv\":true}}"
                .formatted(base64(create.getKey()), base64(create.getRangeEnd()), create.getStartRevision());
    }

    private static String base64(ByteString bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }

    private static String overHttp(WatchCreateRequest create) throws Exception {
        var client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/watch"))
                .POST(HttpRequest.BodyPublishers.ofString(json(create)));
        try (var lines = client.send(request.build(), HttpResponse.BodyHandlers.ofLines())
                .body()) {
            return lines.skip(1).findFirst().orElseThrow();
        } finally {
            client.shutdownNow();
        }
    }

    private static String overWebSocket(WatchCreateRequest create) throws Exception {
        var second = new CompletableFuture<String>();
        var listener = new WebSocket.Listener() {
            private final ArrayList<String> messages = new ArrayList<>();
            private final StringBuilder text = new StringBuilder();

            @Override
            public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
                text.append(part);
                if (last) {
                    messages.add(text.toString());
                    text.setLength(0);
                }
                if (messages.size() == 2) second.complete(messages.getLast());
                socket.request(1);
                return null;
            }
        };
        var client = HttpClient.newHttpClient();
        var socket = client.newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + server.port() + "/v3/watch"), listener)
                .join();
        try {
            socket.sendText(json(create), true).join();
            return second.get(60, TimeUnit.SECONDS);
        } finally {
            socket.abort();
            client.shutdownNow();
        }
    }
}
