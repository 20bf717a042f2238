package io.actd.grpc;

import static io.actd.grpc.TestServer.await;
import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.grpc.config.ApiExtensions;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.AuthConfig;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.JwtClaims;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.TokenProvider;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Operation.Priority;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The signature of a JWT is checked at most once for each call, off the event loop, and in the turn of its caller. */
class JwtVerificationTest {
    private static final String INVALID = "invalid auth token";
    private static final String KEY = "{\"key\":\"aw==\"}";
    private static final String WATCH = "{\"create_request\":" + KEY + "}";
    private static final RangeRequest RANGE =
            RangeRequest.newBuilder().setKey(bytes("k")).build();
    private static final SecretKeySpec SECRET = new SecretKeySpec(new byte[32], "HmacSHA256");
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private record Check(String token, String thread) {}

    /** Records the calls of the real provider, and can hold them up. */
    private static final class Observed implements TokenProvider.Jwt {
        final JwtTokenProvider real = provider(Duration.ofHours(1));
        final List<Check> checks = new CopyOnWriteArrayList<>();
        volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);
        volatile boolean evicted;

        @Override
        public boolean canIssue() {
            return true;
        }

        @Override
        public String issue(JwtClaims claims) {
            return real.issue(claims);
        }

        @Override
        public TokenProvider.Verification verify(String token) {
            checks.add(new Check(token, Thread.currentThread().getName()));
            gate.join();
            return real.verify(token);
        }

        @Override
        public TokenProvider.@Nullable Verification cached(String token) {
            return evicted ? null : real.cached(token);
        }
    }

    /** The console calls the JSON gateway. */
    private enum Transport {
        GRPC,
        GRPC_SERVER_STREAM,
        GRPC_WATCH,
        GRPC_KEEP_ALIVE,
        JSON,
        JSON_WITH_METADATA_HEADER,
        JSON_STREAM,
        WEB_SOCKET_PROTOCOL,
        WEB_SOCKET_COOKIE
    }

    private static final Observed TOKENS = new Observed();
    private static TestServer server;
    private static int issued;

    private static JwtTokenProvider provider(Duration ttl) {
        return new JwtTokenProvider("HS256", SECRET, SECRET, ttl, InstantSource.system());
    }

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var config = new TestApiConfig();
        config.auth = new AuthConfig(TOKENS, false, 4);
        var rejectsSlow = new CallListener() {
            @Override
            public CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
                if ("slow".equals(call.userName())) {
                    throw RpcException.of(new RequestException(EtcdError.RATE_EXCEEDED, "slow is limited"));
                }
                return null;
            }
        };
        config.extensions = new ApiExtensions(RpcMethods.with(List.of()), List.of(rejectsSlow), List.of());
        server = TestServer.start(
                dir, config.build("3.7.1"), ApiMetrics.NONE, 0, api -> api, null, "actd.scheduler.cpus = 2");
        server.awaitFeatures();
        new TestCalls(server).put("k", "v");
        post("auth/role/add", "{'name':'slow'}");
        post("auth/role/grant", "{'name':'slow','perm':{'key':'aw=='}}");
        post("auth/user/add", "{'name':'slow','password':'secret'}");
        post("auth/user/grant", "{'user':'slow','role':'slow'}");
        post("auth/user/add", "{'name':'root','password':'secret'}");
        post("auth/user/grant", "{'user':'root','role':'root'}");
        post("auth/enable", "{}");
        assertTrue(server.member().state().auth().enabled());
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
        CLIENT.shutdownNow();
    }

    @BeforeEach
    void reset() {
        TOKENS.checks.clear();
        TOKENS.evicted = false;
    }

    @ParameterizedTest
    @EnumSource
    void wrongSignature_isCheckedOnceOffTheEventLoop(Transport transport) throws Exception {
        var response = call(transport, forgedToken());
        assertTrue(response.contains(INVALID), response);
        assertCheckedOnce();
    }

    @ParameterizedTest
    @EnumSource
    void validToken_isCheckedOnlyByItsFirstCall(Transport transport) throws Exception {
        var token = newToken("root");
        for (int i = 0; i < 2; i++) {
            var response = call(transport, token);
            assertTrue(response.contains("revision"), response);
            assertFalse(response.contains("cancel"), response);
        }
        assertCheckedOnce();
    }

    @Test
    void tokenIsEvictedFromTheCache_streamDoesNotCheckItAgain() throws Exception {
        TOKENS.evicted = true;
        var responses = new ReceivedResponses<WatchRequest, WatchResponse>();
        var watch = StreamCallsTest.watch(with(newToken("root"), server.channel()), responses);
        for (int i = 0; i < 3; i++) {
            watch.onNext(StreamCallsTest.create("k"));
            assertFalse(responses.next().getCanceled());
        }
        assertCheckedOnce();
    }

    @Test
    void expiredToken_isCheckedOnlyByItsFirstCall() throws Exception {
        var token = new JwtTokenProvider("HS256", SECRET, SECRET, Duration.ofHours(1), () -> Instant.EPOCH)
                .issue(claims("root"));
        for (int i = 0; i < 2; i++) assertTrue(call(Transport.GRPC, token).contains(INVALID));
        assertCheckedOnce();

        var forged = forge(token);
        assertTrue(call(Transport.GRPC, forged).contains(INVALID));
        assertNull(TOKENS.cached(forged));
    }

    @ParameterizedTest
    @EnumSource(names = {"GRPC", "GRPC_SERVER_STREAM"})
    void newToken_listenersKnowItsUserBeforeTheyAdmitTheCall(Transport transport) throws Exception {
        assertTrue(call(transport, newToken("slow")).contains("slow is limited"));
    }

    @Test
    void floodOfWrongSignatures_isOvertakenByOtherConnections() throws Exception {
        var known = newToken("root");
        call(Transport.GRPC, known);
        reset();
        var flooder = server.newChannel();
        var fresh = newToken("root");
        var calls = new ArrayList<Future<RangeResponse>>();
        TOKENS.gate = new CompletableFuture<>();
        try {
            for (int i = 0; i < 100; i++) calls.add(range(forgedToken(), flooder));
            await("the flood waits", () -> waiting() == 99);
            range(known, server.channel()).get();
            var first = range(fresh, server.channel());
            await("the new token waits", () -> waiting() == 100);
            TOKENS.gate.complete(null);
            first.get();
            await("all have ended", () -> calls.stream().allMatch(Future::isDone));
        } finally {
            TOKENS.gate.complete(null);
            flooder.shutdownNow();
        }
        assertTrue(TOKENS.checks.stream().limit(4).anyMatch(check -> check.token.equals(fresh)));
    }

    @Test
    void clientGoes_itsWaitingTokensAreNotCheckedAndHoldNoMemory() throws Exception {
        var flooder = server.newChannel();
        var memory = server.member().memory().of(Budget.REQUESTS);
        TOKENS.gate = new CompletableFuture<>();
        try {
            for (int i = 0; i < 10; i++) {
                var unused = range(forgedToken(), flooder);
                StreamCallsTest.watch(with(forgedToken(), flooder), new ReceivedResponses<>())
                        .onNext(StreamCallsTest.create("k"));
            }
            await("they wait", () -> waiting() == 19);
            assertTrue(memory.usedBytes() >= 20 * 1024);
            flooder.shutdownNow();
            await("they are dropped", () -> waiting() == 0);
        } finally {
            TOKENS.gate.complete(null);
        }
        await("the memory is free", () -> memory.usedBytes() == 0);
        assertCheckedOnce();
    }

    private static int waiting() {
        return server.processor().scheduler().waiting(Priority.NORMAL);
    }

    private static void assertCheckedOnce() {
        assertEquals(1, TOKENS.checks.size(), TOKENS.checks::toString);
        assertTrue(TOKENS.checks.getFirst().thread.contains("client-dispatcher"), TOKENS.checks::toString);
    }

    private static JwtClaims claims(String user) {
        return new JwtClaims(new AuthInfo(user, server.member().state().auth().revision()), null);
    }

    /** The expiry time makes each token different. */
    private static String newToken(String user) {
        return provider(Duration.ofHours(++issued)).issue(claims(user));
    }

    private static String forgedToken() {
        return forge(newToken("root"));
    }

    private static String forge(String token) {
        return token.substring(0, token.lastIndexOf('.') + 1) + "A".repeat(43);
    }

    /** Returns the first response or the error, as text. */
    private static String call(Transport transport, String token) throws Exception {
        return switch (transport) {
            case GRPC -> grpc(token, "KV/Range", RANGE, RangeResponse.getDefaultInstance());
            case GRPC_SERVER_STREAM -> grpc(token, "KV/RangeStream", RANGE, RangeStreamResponse.getDefaultInstance());
            case GRPC_WATCH ->
                grpc(token, "Watch/Watch", StreamCallsTest.create("k"), WatchResponse.getDefaultInstance());
            case GRPC_KEEP_ALIVE ->
                grpc(
                        token,
                        "Lease/LeaseKeepAlive",
                        LeaseKeepAliveRequest.getDefaultInstance(),
                        LeaseKeepAliveResponse.getDefaultInstance());
            case JSON -> firstLine(json("kv/range", KEY).header("Authorization", token));
            case JSON_WITH_METADATA_HEADER -> firstLine(json("kv/range", KEY).header("Grpc-Metadata-Token", token));
            case JSON_STREAM -> firstLine(json("watch", WATCH).header("Authorization", token));
            case WEB_SOCKET_PROTOCOL -> firstFrame(CLIENT.newWebSocketBuilder().subprotocols("Bearer", token));
            case WEB_SOCKET_COOKIE -> firstFrame(CLIENT.newWebSocketBuilder().header("Cookie", "token=" + token));
        };
    }

    private static Channel with(String token, Channel channel) {
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
    }

    private static Future<RangeResponse> range(String token, Channel channel) {
        var method = TestServer.unary("etcdserverpb.KV/Range", RANGE, RangeResponse.getDefaultInstance());
        return ClientCalls.futureUnaryCall(with(token, channel).newCall(method, CallOptions.DEFAULT), RANGE);
    }

    private static String grpc(String token, String name, Message request, Message responseType) {
        var method = TestServer.method(MethodType.SERVER_STREAMING, "etcdserverpb." + name, request, responseType);
        var call = with(token, server.channel()).newCall(method, CallOptions.DEFAULT);
        try {
            return ClientCalls.blockingServerStreamingCall(call, request).next().toString();
        } catch (StatusRuntimeException e) {
            return e.getMessage();
        } finally {
            call.cancel("done", null);
        }
    }

    private static URI uri(String scheme, String path) {
        return URI.create(scheme + "://127.0.0.1:" + server.port() + path);
    }

    private static HttpRequest.Builder json(String path, String body) {
        return HttpRequest.newBuilder(uri("http", "/v3/" + path)).POST(HttpRequest.BodyPublishers.ofString(body));
    }

    private static void post(String path, String body) throws Exception {
        assertTrue(firstLine(json(path, body.replace('\'', '"'))).startsWith("200 "), path);
    }

    private static String firstLine(HttpRequest.Builder request) throws Exception {
        var response = CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofLines());
        try (var lines = response.body()) {
            return response.statusCode() + " " + lines.findFirst().orElse("");
        }
    }

    private static String firstFrame(WebSocket.Builder builder) throws Exception {
        var frame = new CompletableFuture<String>();
        var socket = builder.buildAsync(uri("ws", "/v3/watch"), new WebSocket.Listener() {
                    @Override
                    public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                        frame.complete(text.toString());
                        return null;
                    }
                })
                .get();
        try {
            socket.sendText(WATCH, true).get();
            return frame.get(60, TimeUnit.SECONDS);
        } finally {
            socket.abort();
        }
    }
}
