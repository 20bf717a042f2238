package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Empty;
import io.actd.grpc.config.ApiConfig.ConnectionLimits;
import io.actd.grpc.config.ApiConfig.HttpAccess;
import io.actd.grpc.config.ApiConfig.KeepAlive;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.metrics.MetricRegistry.Viewer;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.PutRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The plain HTTP side of the client port, read by the JDK's client. */
class HttpEndpointsTest {
    private static TestServer server;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var metrics = new ApiMetrics() {
            @Override
            public byte[] exposition(Format format, Viewer viewer) {
                return "etcd_server_has_leader 1\n".getBytes(StandardCharsets.UTF_8);
            }
        };
        var settings = new TestApiConfig();
        settings.connections = new ConnectionLimits(-1, 0, new KeepAlive(Duration.ZERO, Duration.ZERO));
        settings.httpAccess = new HttpAccess(Set.of("http://good.example"), Set.of("127.0.0.1"), Set.of());
        var config = settings.build("3.6.0");
        server = TestServer.start(dir, config, metrics, 2L << 30, api -> api);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static HttpResponse<String> send(String method, String path, String... headers) throws Exception {
        return send(HttpClient.Version.HTTP_1_1, "127.0.0.1", method, path, headers);
    }

    private static HttpResponse<String> send(
            HttpClient.Version version, String host, String method, String path, String... headers) throws Exception {
        try (var client = HttpClient.newBuilder().version(version).build()) {
            var request = HttpRequest.newBuilder(URI.create("http://" + host + ":" + server.port() + path))
                    .method(method, HttpRequest.BodyPublishers.noBody());
            if (headers.length > 0) request.headers(headers);
            return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    private static HttpResponse<String> get(String path) throws Exception {
        return send("GET", path);
    }

    @Test
    void h2cUpgradeRequest_staysOnHttp1() throws Exception { // spec wire.md §9
        var response = send(HttpClient.Version.HTTP_2, "127.0.0.1", "GET", "/health");
        assertEquals(HttpClient.Version.HTTP_1_1, response.version());
        assertEquals("{\"health\":\"true\",\"reason\":\"\"}", response.body()); // spec OP-72
    }

    @Test
    void redirect_escapesTheQueryInItsPage() throws Exception { // matches etcd 3.7.1
        var response = get("/v3//kv?a=1&b='c'");
        assertEquals(
                "/v3/kv?a=1&b='c'", response.headers().firstValue("Location").orElseThrow());
        assertEquals("<a href=\"/v3/kv?a=1&amp;b=&#39;c&#39;\">Temporary Redirect</a>.\n\n", response.body());
    }

    @Test
    void activeAlarm_failsHealthUnlessExcluded() throws Exception { // spec OP-71, OP-72, OP-74
        alarm(AlarmRequest.AlarmAction.ACTIVATE, AlarmType.NOSPACE);
        try {
            var bad = get("/health");
            assertEquals(503, bad.statusCode());
            assertEquals("{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n", bad.body());
            assertEquals(200, get("/health?exclude=NOSPACE").statusCode());
            assertEquals(200, get("/readyz").statusCode());
        } finally {
            alarm(AlarmRequest.AlarmAction.DEACTIVATE, AlarmType.NOSPACE);
        }
        assertEquals(200, get("/health?serializable=true").statusCode());
    }

    @Test
    void corruptData_isAliveButNotReady() throws Exception { // spec OP-73
        alarm(AlarmRequest.AlarmAction.ACTIVATE, AlarmType.CORRUPT);
        try {
            var bad = get("/readyz");
            assertEquals(503, bad.statusCode());
            assertTrue(bad.body().contains("[-]data_corruption failed: alarm activated: CORRUPT\n"), bad.body());
            assertTrue(bad.body().contains("[+]non_learner ok\n"), bad.body());
            assertEquals(200, get("/readyz?exclude=data_corruption").statusCode());
            assertEquals(200, get("/livez").statusCode());
            assertEquals(
                    "{\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}\n",
                    get("/health").body()); // spec OP-72
        } finally {
            alarm(AlarmRequest.AlarmAction.DEACTIVATE, AlarmType.CORRUPT);
        }
        assertEquals(200, get("/readyz").statusCode());
    }

    @Test
    void clientPortsAreClosing_isAliveButNotReady() throws Exception {
        server.setServing(false);
        try {
            assertEquals(503, get("/readyz").statusCode());
            assertEquals(503, get("/health").statusCode());
            assertEquals(200, get("/livez").statusCode());
        } finally {
            server.setServing(true);
        }
    }

    private static void alarm(AlarmRequest.AlarmAction action, AlarmType type) {
        var request = AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(TestServer.MEMBER_ID)
                .setAlarm(type)
                .build();
        server.call("etcdserverpb.Maintenance/Alarm", request, AlarmResponse.getDefaultInstance());
    }

    @Test
    void probes_supportVerboseAndExclude() throws Exception { // spec OP-73
        assertEquals("ok\n", get("/livez").body());
        var ready = get("/readyz?verbose");
        assertEquals(200, ready.statusCode());
        assertTrue(ready.body().contains("[+]linearizable_read ok\n"), ready.body());
        assertTrue(ready.body().contains("[+]non_learner ok\n"), ready.body());
        assertTrue(ready.body().endsWith("\nok\n"), ready.body());
        assertEquals(
                "nosniff", ready.headers().firstValue("x-content-type-options").orElse(""));
        assertEquals(
                "[+]data_corruption ok\nok\n",
                get("/readyz/data_corruption?verbose").body());
        assertEquals(
                "ok\n",
                get("/readyz?verbose&exclude=data_corruption&exclude=serializable_read"
                                + "&exclude=linearizable_read&exclude=non_learner&exclude=nonsense")
                        .body());
        assertEquals(404, get("/livez/linearizable_read").statusCode());
    }

    @Test
    void version_reportsServerClusterAndStorage() throws Exception { // spec operations.md §7.2
        TestServer.await(
                "the cluster version is decided",
                () -> server.member().state().members().clusterVersion() != null);
        assertEquals(
                "{\"etcdserver\":\"3.6.0\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\"}",
                get("/version").body());
    }

    @Test
    void metrics_servesTheExposition() throws Exception {
        var response = get("/metrics");
        assertEquals("etcd_server_has_leader 1\n", response.body());
        var zipped = send("GET", "/metrics", "Accept-Encoding", "gzip");
        assertEquals("gzip", zipped.headers().firstValue("content-encoding").orElse(""));
    }

    @Test
    void unknownPathOrMethod_is404Or405() throws Exception { // spec OP-70, wire.md §9
        for (var path : new String[] {"/", "/v2/keys", "/config"}) {
            var missing = get(path);
            assertEquals(404, missing.statusCode());
            assertEquals("404 page not found\n", missing.body());
        }
        for (var path : new String[] {"/health", "/version", "/livez", "/readyz"}) {
            var rejected = send("POST", path);
            assertEquals(405, rejected.statusCode());
            assertEquals("GET", rejected.headers().firstValue("allow").orElse(""));
        }
    }

    @Test
    void cors_allowsOnlyListedOrigins() throws Exception { // spec OP-77
        var listed = send("GET", "/health", "Origin", "http://good.example");
        assertEquals(
                "http://good.example",
                listed.headers().firstValue("access-control-allow-origin").orElse(""));
        assertEquals(
                "POST, GET, OPTIONS, PUT, DELETE",
                listed.headers().firstValue("access-control-allow-methods").orElse(""));
        var other = send("GET", "/health", "Origin", "http://bad.example");
        assertTrue(other.headers().firstValue("access-control-allow-origin").isEmpty());
        var options = send("OPTIONS", "/v3/kv/range");
        assertEquals(200, options.statusCode());
        assertEquals("", options.body());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://bad.example",
                "null",
                "http://127.0.0.1",
                "https://127.0.0.1:PORT",
                "http://good.example.bad.example"
            })
    void writeFromForeignOrigin_isRefusedAndWritesNothing(String origin) throws Exception {
        long revision = server.member().state().store().revision();
        var header = origin.replace("PORT", String.valueOf(server.port()));

        assertEquals(403, write("POST", "/v3/kv/put", "Origin", header));
        assertEquals(403, write("POST", "/v3beta/kv/put", "Origin", header));
        assertEquals(403, write("PUT", "/v1/kv/a", "Origin", header));
        assertEquals(revision, server.member().state().store().revision());
    }

    @Test
    void writeFromListedOrOwnOrigin_isApplied() throws Exception {
        assertEquals(200, write("POST", "/v3/kv/put", "Origin", "http://good.example", "Sec-Fetch-Site", "cross-site"));
        assertEquals(200, write("POST", "/v3/kv/put", "Origin", "http://127.0.0.1:" + server.port()));
        assertEquals(
                200, write("POST", "/v3/kv/put", "Origin", "https://proxy.example", "Sec-Fetch-Site", "same-origin"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://[::1]:2379", "https://actd.example", "http://127.0.0.1"})
    void ownOriginWithIpv6OrDefaultPort_isServed(String origin) throws Exception {
        var request = org.apache.pekko.http.javadsl.model.HttpRequest.GET(origin + "/version")
                .addHeader(RawHeader.create("Origin", origin));
        var response = server.api().httpHandler(TrafficType.ALL).apply(request);
        assertEquals(200, response.toCompletableFuture().get().status().intValue());
    }

    @Test
    void foreignPageWithoutOriginHeader_mayLinkButNotEmbed() throws Exception {
        assertEquals(
                403,
                send("GET", "/v1/kv/a", "Sec-Fetch-Site", "same-site", "Sec-Fetch-Dest", "image")
                        .statusCode());
        assertEquals(
                200,
                send("GET", "/version", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document")
                        .statusCode());
        assertEquals(403, write("POST", "/v3/kv/put", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document"));
    }

    @Test
    void webSocketFromForeignOrigin_isNotUpgraded() throws Exception {
        openWebSocket("http://good.example");
        var failure = assertThrows(ExecutionException.class, () -> openWebSocket("http://bad.example"));
        var handshake = assertInstanceOf(WebSocketHandshakeException.class, failure.getCause());
        assertEquals(403, handshake.getResponse().statusCode());
    }

    private static void openWebSocket(String origin) throws Exception {
        var client = HttpClient.newHttpClient();
        try {
            client.newWebSocketBuilder()
                    .header("Origin", origin)
                    .buildAsync(
                            URI.create("ws://127.0.0.1:" + server.port() + "/v3/watch"), new WebSocket.Listener() {})
                    .get()
                    .abort();
        } finally {
            client.shutdownNow();
        }
    }

    /** Returns the status of a put with a content type that needs no preflight request. */
    private static int write(String method, String path, String... headers) throws Exception {
        try (var client = HttpClient.newHttpClient()) {
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
                    .method(method, HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"))
                    .header("Content-Type", "text/plain")
                    .headers(headers);
            return client.send(request.build(), HttpResponse.BodyHandlers.discarding())
                    .statusCode();
        }
    }

    @Test
    void hostNotInWhitelist_isMisdirected() throws Exception { // spec OP-78
        var rejected = send(HttpClient.Version.HTTP_1_1, "localhost", "GET", "/health");
        assertEquals(421, rejected.statusCode());
        assertTrue(rejected.body().contains("CVE-2018-5702"), rejected.body());
    }

    @Test
    void reflectionRequestBeyondTheLimit_isRejected() {
        var large = PutRequest.newBuilder()
                .setValue(TestServer.bytes("v".repeat(5000)))
                .build();
        var status = TestServer.errorOf(
                () -> server.call("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", large, large));
        assertTrue(status.startsWith("RESOURCE_EXHAUSTED grpc: received message larger than max"), status);
    }

    @Test
    void reflection_namesTheServicesAndServesTheirImports() throws Exception { // spec MD-6
        var responses = new ReceivedResponses<Empty, Empty>();
        var requests = StreamCallsTest.bidi(
                server.channel(),
                "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
                Empty.getDefaultInstance(),
                Empty.getDefaultInstance(),
                responses);
        requests.onNext(Empty.parseFrom(new byte[] {0x3a, 0})); // list_services
        var names = new String(responses.next().toByteArray(), StandardCharsets.ISO_8859_1);
        assertTrue(names.contains("etcdserverpb.KV") && names.contains("grpc.health.v1.Health"), names);
        for (var file : List.of("quota.proto", "options.proto", "google/protobuf/descriptor.proto")) {
            requests.onNext(Empty.parseFrom(
                    ("\032" + (char) file.length() + file).getBytes(StandardCharsets.UTF_8))); // file_by_filename
            var descriptor = new String(responses.next().toByteArray(), StandardCharsets.ISO_8859_1);
            assertTrue(descriptor.contains(file.startsWith("google") ? "FieldOptions" : "actdpb"), file);
        }
        responses.cancel();
    }
}
