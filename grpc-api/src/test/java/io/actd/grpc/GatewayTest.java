package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.recorded.Certificates;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.RangeRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** The JSON gateway beyond the recorded scenarios: HTTP/2 over TLS, large responses, and clients that disconnect. */
class GatewayTest {
    private static TestServer server;
    private static HttpClient client;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        try (var certificates = new Certificates(Files.createDirectory(dir.resolve("certificates")))) {
            var context = certificates.server(false);
            server = TestServer.start(
                    dir, TestApiConfig.defaults("3.7.1"), ApiMetrics.NONE, 2L << 30, api -> api, context, "");
            client = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_2)
                    .sslContext(certificates.client(""))
                    .build();
        }
    }

    @AfterAll
    static void stop() throws Exception {
        client.shutdownNow();
        server.close();
    }

    private static HttpRequest post(String path, HttpRequest.BodyPublisher body) {
        return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + server.port() + path))
                .POST(body)
                .build();
    }

    private static HttpResponse<String> post(String path, String body) throws Exception {
        var request = post(path, HttpRequest.BodyPublishers.ofString(body));
        return client.sendAsync(request, HttpResponse.BodyHandlers.ofString()).get(30, TimeUnit.SECONDS);
    }

    private static JsonNode json(HttpResponse<String> response) {
        return Json.parse(response.body());
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static void put(String key, ByteString value) throws Exception {
        var body = "{\"key\":\"" + base64(key) + "\",\"value\":\""
                + Base64.getEncoder().encodeToString(value.toByteArray()) + "\"}";
        assertEquals(200, post("/v3/kv/put", body).statusCode());
    }

    private static long count(String prefix) {
        var range = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                .build();
        return server.member().state().store().count(KeyRange.of(range.getKey(), range.getRangeEnd()));
    }

    @Test
    void http2WithTls_serves() throws Exception { // spec wire.md §9
        put("two", ByteString.copyFromUtf8("2"));
        var response = post("/v3/kv/range", "{\"key\":\"" + base64("two") + "\"}");
        assertEquals(HttpClient.Version.HTTP_2, response.version());
        assertEquals(base64("2"), json(response).get("kvs").get(0).get("value").asText());
    }

    @Test
    void http2WithTls_watches() throws Exception { // spec wire.md §8.3
        var body = HttpRequest.BodyPublishers.ofString("{\"create_request\":{\"key\":\"" + base64("seen") + "\"}}");
        var watch = client.sendAsync(post("/v3/watch", body), HttpResponse.BodyHandlers.ofLines());
        try (var lines = watch.get(60, TimeUnit.SECONDS).body()) {
            var responses = lines.iterator();
            assertTrue(responses.next().contains("\"created\":true"));
            put("seen", ByteString.copyFromUtf8("1"));
            assertTrue(responses.next().contains(base64("seen")));
        }
    }

    @Test
    @Tag("slow")
    void longRange_isOneValue() throws Exception {
        var value = ByteString.copyFrom(new byte[100_000]);
        for (int i = 0; i < 25; i++) put("long" + (char) ('a' + i), value);
        var range = "\"key\":\"" + base64("long") + "\",\"range_end\":\"" + base64("long~") + "\"";
        var text = post("/v3/kv/range", "{" + range + "}");
        assertFalse(text.body().contains(" "), "like a small response, it has no spaces");
        var all = json(text);
        assertEquals(25, all.get("kvs").size());
        assertEquals("25", all.get("count").asText());
        var some = json(post("/v3/kv/range", "{" + range + ",\"limit\":9}"));
        assertEquals(9, some.get("kvs").size());
        assertTrue(some.get("more").asBoolean());
        var none = json(post("/v3/kv/range", "{" + range + ",\"min_mod_revision\":\"9000\"}"));
        assertEquals("[header, count]", Json.fieldNames(none).toString());
        var failed = post("/v3/kv/range", "{" + range + ",\"revision\":\"9000\"}");
        assertEquals(400, failed.statusCode());
    }

    @Test
    void malformedJson_isRejectedWithItsPosition() throws Exception {
        assertEquals(
                "{\"code\":3,\"message\":\"unexpected EOF\"}",
                post("/v3/kv/range", "{").body());
        var rejected = json(post("/v3/kv/range", "{\"key\" 1}")).get("message").asText();
        assertTrue(rejected.startsWith("proto: syntax error (line 1:"), rejected);
        assertFalse(rejected.contains("Source"), rejected);
    }

    @Test
    void oversizedRequest_isRejected() throws Exception {
        var large = "{\"key\":\"" + "YWFh".repeat(800_000) + "\"}";
        var rejected = post("/v3/kv/range", large);
        assertEquals(429, rejected.statusCode());
        assertTrue(rejected.body().contains("grpc: received message larger than max"), rejected.body());
        var endless = post("/v3/kv/range", " ".repeat(9_000_000) + "{}");
        assertEquals(429, endless.statusCode());
    }

    @Test
    void waiterDisconnects_itsKeyIsDeleted() throws Exception { // spec LK-8
        for (int lease = 1; lease <= 2; lease++) post("/v3/lease/grant", "{\"TTL\":600,\"ID\":" + lease + "}");
        var name = "{\"name\":\"" + base64("lock") + "\",\"lease\":";
        assertEquals(200, post("/v3/lock/lock", name + "1}").statusCode());
        try (var other = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(client.sslContext())
                .build()) {
            other.sendAsync(
                    post("/v3/lock/lock", HttpRequest.BodyPublishers.ofString(name + "2}")),
                    HttpResponse.BodyHandlers.ofString());
            TestServer.await("the caller is queued", () -> count("lock/") == 2);
            other.shutdownNow();
        }
        TestServer.await("the key is deleted", () -> count("lock/") == 1);
    }

    @Test
    void waitersLeaseIsRevoked_failsAtOnce() throws Exception { // spec LK-6
        var name = "{\"name\":\"" + base64("revoked") + "\"";
        post("/v3/lock/lock", name + "}");
        post("/v3/lease/grant", "{\"TTL\":600,\"ID\":77}");
        var waiter = client.sendAsync(
                post("/v3/lock/lock", HttpRequest.BodyPublishers.ofString(name + ",\"lease\":77}")),
                HttpResponse.BodyHandlers.ofString());
        TestServer.await("the caller is queued", () -> count("revoked/") == 2);
        post("/v3/lease/revoke", "{\"ID\":77}");
        var body = waiter.get(60, TimeUnit.SECONDS).body();
        assertTrue(body.contains("mutex: session is expired"), body);
    }

    @Test
    void waiterCancelsItsCall_itsKeyIsDeleted() throws Exception { // spec LK-8
        var lock = "{\"name\":\"" + base64("cancelled") + "\"}";
        post("/v3/lock/lock", lock);
        var second = client.sendAsync(
                post("/v3/lock/lock", HttpRequest.BodyPublishers.ofString(lock)), HttpResponse.BodyHandlers.ofString());
        TestServer.await("the caller is queued", () -> count("cancelled/") == 2);
        second.cancel(true);
        TestServer.await("the key is deleted", () -> count("cancelled/") == 1);
    }

    @Test
    void waitersDeadlineExpires_callFailsAndKeyIsDeleted() throws Exception { // spec wire.md §8.5
        for (int lease = 3; lease <= 4; lease++) post("/v3/lease/grant", "{\"TTL\":600,\"ID\":" + lease + "}");
        var name = "{\"name\":\"" + base64("late") + "\",\"lease\":";
        assertEquals(200, post("/v3/lock/lock", name + "3}").statusCode());
        var request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + server.port() + "/v3/lock/lock"))
                .header("Grpc-Timeout", "300m")
                .POST(HttpRequest.BodyPublishers.ofString(name + "4}"))
                .build();
        var late =
                client.sendAsync(request, HttpResponse.BodyHandlers.ofString()).get(30, TimeUnit.SECONDS);
        assertEquals(504, late.statusCode());
        assertEquals("{\"code\":4,\"message\":\"context deadline exceeded\"}", late.body());
        TestServer.await("the key is deleted", () -> count("late/") == 1);
    }

    /** The statuses are those of etcd 3.7.1. */
    @ParameterizedTest
    @CsvSource({"0S,200", "'',200", "1000000000S,200", "123456789m,200", "-1S,504", "5s,400", "S,400", "1.5S,400"})
    void timeoutsInvalidInGrpc_areHandledAsInEtcd(String timeout, int status) throws Exception {
        assertEquals(status, rangeWith("Grpc-Timeout", timeout).statusCode());
    }

    @Test
    void metadataWithoutAName_isRejected() throws Exception {
        var response = rangeWith("Grpc-Metadata-", "x");
        assertEquals(500, response.statusCode());
        assertEquals("{\"code\":13,\"message\":\"there is an empty key in the header\"}", response.body());
    }

    @ParameterizedTest
    @CsvSource({"grpc-metadata-a-bin,Grpc-Metadata-A-Bin", "grpc-metadata--bin,Grpc-Metadata--Bin"})
    void binaryMetadataThatIsNotBase64_isRejected(String name, String displayed) throws Exception {
        var response = rangeWith(name, "YQ*");
        assertEquals(400, response.statusCode());
        assertEquals(
                "invalid binary header " + displayed + ": illegal base64 data at input byte 2",
                json(response).get("message").asText());
    }

    @Test
    void streamWithoutAMessage_hasNoMetadata() throws Exception {
        var response = post("/v3/lease/keepalive", "[]");
        assertEquals(200, response.statusCode());
        assertEquals(Optional.empty(), response.headers().firstValue("Grpc-Metadata-Content-Type"));
    }

    private static HttpResponse<String> rangeWith(String header, String value) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + server.port() + "/v3/kv/range"))
                .header(header, value)
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"))
                .build();
        return client.sendAsync(request, HttpResponse.BodyHandlers.ofString()).get(30, TimeUnit.SECONDS);
    }

    @Test
    void malformedRequestStream_logsNoError() throws Exception { // spec OP-83
        var root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        var lines = new ListAppender<ILoggingEvent>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        root.addAppender(lines);
        try {
            for (var body : List.of("{} broken", "{\"ID\":\"broken\"}")) {
                assertEquals(200, post("/v3/lease/keepalive", body).statusCode(), body);
            }
            var errors = lines.list.stream().filter(line -> line.getLevel() == Level.ERROR);
            assertEquals(
                    List.of(),
                    errors.map(ILoggingEvent::getFormattedMessage)
                            .filter(text -> text.contains("broken"))
                            .toList());
        } finally {
            root.detachAppender(lines);
        }
    }
}
