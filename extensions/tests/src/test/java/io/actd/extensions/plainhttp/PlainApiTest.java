package io.actd.extensions.plainhttp;

import static io.actd.extensions.plainhttp.PlainClient.header;
import static io.actd.extensions.plainhttp.PlainClient.revision;
import static io.actd.extensions.plainhttp.PlainClient.summary;
import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.extensions.ExtensionServer;
import io.actd.extensions.requestid.RequestIdExtension;
import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.RangeRequest;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The plain HTTP API without authentication. */
@Timeout(60)
class PlainApiTest {
    private static TestServer server;
    private static TestCalls grpc;
    private static PlainClient client;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = ExtensionServer.start(
                dir, new TestServer.Options(), Map.of(), new RequestIdExtension(), new PlainHttpExtension());
        grpc = new TestCalls(server);
        client = PlainClient.of(server);
    }

    @AfterAll
    static void stop() throws Exception {
        client.close();
        server.close();
    }

    @Test
    void binaryValue_isReturnedUnchangedAndInert() {
        var value = "<script>\0\u00ff\n".repeat(100_000);
        long revision = revision(client.put("page.html", value, "Content-Type", "text/html"));

        var response = client.get("page.html");

        assertEquals("200 " + value, summary(response));
        assertEquals("\"" + revision + "\"", header(response, "ETag"));
        assertEquals("application/octet-stream", header(response, "Content-Type"));
        assertEquals("nosniff", header(response, "X-Content-Type-Options"));
        assertTrue(header(response, "Content-Security-Policy").startsWith("sandbox"));
        assertEquals(
                "" + value.length(),
                header(client.start("HEAD", "page.html", "").join(), "Content-Length"));
    }

    @ParameterizedTest
    @CsvSource({
        "/a,/a",
        "a//b/,a//b/",
        "x/../y,x/../y",
        "../../health,../../health",
        "a+b%20%2f%3F,a+b /?",
        "%FF%00z,\u00ff\0z"
    })
    void path_isTheKeyByteForByte(String path, String key) {
        client.put(path, path);

        var range = RangeRequest.newBuilder().setKey(ByteString.copyFrom(key, StandardCharsets.ISO_8859_1));
        assertEquals(bytes(path), grpc.range(range.build()).getKvs(0).getValue());
        assertEquals("200 " + path, summary(client.get(path)));
    }

    @Test
    void pathThatIsNotNormalized_isNotRedirectedToAnotherKey() {
        assertEquals(
                404,
                new PlainClient(client.http(), client.origin() + "/").get("/a").statusCode());
    }

    @Test
    void deletedKey_isReadableAtItsRevisionUntilCompaction() {
        long written = revision(client.put("old", "1"));
        assertEquals("200 1\n", summary(client.delete("old")));
        assertEquals("200 0\n", summary(client.delete("old")));

        assertEquals("404 etcdserver: key not found\n", summary(client.get("old")));
        assertEquals(written + 1, revision(client.get("old")));
        assertEquals("200 1", summary(client.get("old?revision=" + written)));

        grpc.compact(written + 1, false);
        assertEquals(410, client.get("old?revision=" + written).statusCode());
    }

    @Test
    void failedCondition_is412AndChangesNothing() {
        assertEquals(412, client.put("cas", "0", "If-Match", "*").statusCode());
        var first = client.put("cas", "1", "If-None-Match", "*");
        assertEquals(412, client.put("cas", "0", "If-None-Match", "*").statusCode());
        assertEquals(412, client.put("cas?cas=0", "0").statusCode());

        var second = client.put("cas", "2", "If-Match", header(first, "ETag"));
        assertEquals(
                412, client.put("cas", "0", "If-Match", header(first, "ETag")).statusCode());
        assertEquals(412, client.delete("cas?cas=" + revision(first)).statusCode());

        assertEquals("200 2", summary(client.get("cas")));
        assertEquals("200 1\n", summary(client.delete("cas?cas=" + revision(second))));
    }

    @ParameterizedTest
    @CsvSource({
        "PUT,k?cass=1,400,unknown parameter cass",
        "PUT,k?cas=,400,cas must be a number",
        "PUT,k?cas=1&cas=2,400,repeated",
        "PUT,k?ttl=soon,400,ttl must be a duration",
        "PUT,k?sequential&cas=0,400,cannot be combined",
        "PUT,'',400,key is not provided",
        "POST,k,405,use PUT",
        "DELETE,?recurse,400,key is not provided",
        "DELETE,k?recurse&cas=1,400,cannot be combined",
        "GET,k?revision=999999999,400,future revision",
        "GET,k?watch&recurse,400,POST /v3/watch",
        "GET,k?index=1&wait=30s,400,POST /v3/watch",
        "GET,k?keys&separator=/,400,POST /v3/kv/range",
        "GET,k?recurse,400,POST /v3/kv/range"
    })
    void badRequest_isExplained(String method, String target, int status, String text) {
        var response = client.start(method, target, "").join();

        assertEquals(status, response.statusCode());
        assertTrue(response.body().contains(text), response.body());
        assertTrue(revision(response) > 0);
    }

    @Test
    void malformedUrl_isExplainedInTheBody() throws Exception {
        try (var socket = new Socket("127.0.0.1", server.port())) {
            socket.getOutputStream()
                    .write(bytes("GET /v1/kv/100% HTTP/1.0\r\n\r\n").toByteArray());

            var response = ByteString.readFrom(socket.getInputStream()).toStringUtf8();
            assertTrue(
                    response.startsWith("HTTP/1.1 400") && response.contains("\r\n\r\nactd: malformed URL"), response);
        }
    }

    @Test
    void valueAboveTheLimit_is413() {
        assertEquals("413 etcdserver: request is too large\n", summary(client.put("large", "x".repeat(2 << 20))));
        assertEquals("413 etcdserver: request is too large\n", summary(client.put("large", "x".repeat(20 << 20))));
    }

    @Test
    void recursiveDelete_deletesOnlyKeysWithThePrefix() {
        for (var key : List.of("t/a", "t/b/1", "t0")) client.put(key, "");

        assertEquals("200 2\n", summary(client.delete("t/?recurse")));
        assertEquals(200, client.get("t0").statusCode());
    }

    @Test
    void sequentialPut_answersWithTheCreatedKey() {
        var response = client.put("jobs/?sequential", "job");

        var key = "jobs/%019d".formatted(revision(response));
        assertEquals("201 " + key + "\n", summary(response));
        assertEquals("/v1/kv/" + key, header(response, "Location"));
        assertEquals("200 job", summary(client.get(key)));
        assertEquals(201, client.put("jobs/", "", "Actd-Sequential", "true").statusCode());
    }

    @Test
    void retryWithRequestId_getsTheOriginalResponse() {
        var id = System.currentTimeMillis() + "-plain";
        var first = client.put("once/?sequential&ttl=1h", "", "Actd-Request-Id", id);

        assertEquals(summary(first), summary(client.put("once/?sequential&ttl=1h", "", "Actd-Request-Id", id)));
        assertEquals("200 1\n", summary(client.delete("once/?recurse")));
    }

    @ParameterizedTest
    @CsvSource({"ttl=120", "ttl=2m", "ttl=119001ms&cas=0"})
    void putWithTtl_attachesALease(String query) {
        client.delete("expiring");
        client.put("expiring?" + query, "");

        var lease = LeaseTimeToLiveRequest.newBuilder()
                .setID(grpc.get("expiring").getKvs(0).getLease());
        var found = server.call(
                "etcdserverpb.Lease/LeaseTimeToLive", lease.build(), LeaseTimeToLiveResponse.getDefaultInstance());
        assertEquals(120, found.getGrantedTTL());
    }
}
