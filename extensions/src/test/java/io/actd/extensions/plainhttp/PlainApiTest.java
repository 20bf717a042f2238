package io.actd.extensions.plainhttp;

import static io.actd.extensions.plainhttp.PlainClient.header;
import static io.actd.extensions.plainhttp.PlainClient.revision;
import static io.actd.extensions.plainhttp.PlainClient.summary;
import static io.actd.grpc.TestServer.await;
import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.extensions.ExtensionServer;
import io.actd.grpc.Json;
import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.RangeRequest;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The plain HTTP API without authentication. */
@Timeout(60)
class PlainApiTest {
    private static final String KEEP_ALIVE = ": keep-alive";

    private static TestServer server;
    private static TestCalls grpc;
    private static PlainClient client;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = startWithKeepAlive(dir, "20 ms");
        grpc = new TestCalls(server);
        client = PlainClient.of(server);
    }

    private static TestServer startWithKeepAlive(Path dir, String interval) throws Exception {
        var settings = "actd.api.event-stream-keep-alive = " + interval;
        var options = new TestServer.Options();
        options.settings = settings;
        return ExtensionServer.start(dir, options, Map.of(), new PlainHttpExtension());
    }

    @AfterAll
    static void stop() throws Exception {
        client.close();
        server.close();
    }

    private static long watchBytes() {
        return server.member().memory().of(MemoryBudgets.Budget.WATCHERS).usedBytes();
    }

    private static CompletableFuture<HttpResponse<String>> block(PlainClient on, String target) throws Exception {
        await("earlier watches are closed", () -> watchBytes() == 0);
        var read = on.start("GET", target, "");
        await("the read waits", () -> watchBytes() > 0);
        return read;
    }

    private static String next(Scanner events) {
        var block = events.next();
        while (block.equals(KEEP_ALIVE)) block = events.next();
        return block;
    }

    private static String deleteEvent(String key, long revision) {
        return "event: delete\ndata: {\"key\":\"" + key + "\",\"mod_revision\":" + revision + "}";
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
        assertEquals("200 old\n", summary(client.get("old?keys&revision=" + written)));

        grpc.compact(written + 1, false);
        assertEquals(410, client.get("old?revision=" + written).statusCode());
        assertEquals(410, client.get("old?keys&revision=" + written).statusCode());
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
        "GET,k?index=1&wait=30,400,wait must be a duration",
        "GET,k?wait=30s,400,wait needs index",
        "GET,k?index=999999999,400,future revision",
        "GET,k?watch&index=999999999,400,future revision",
        "GET,k?revision=999999999,400,future revision",
        "GET,k?keys&after=a,400,after must begin",
        "GET,k?recurse&separator=/,400,unknown parameter separator"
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
    }

    @Test
    void keysWithSeparator_arePagedByFolder() {
        for (var key : List.of("t/a", "t/b/1", "t/b/2", "t/b0", "t/c%0A/1", "t/d/../e", "t0")) client.put(key, "");

        assertEquals(
                "t/a\nt/b/1\nt/b/2\nt/b0\nt/c%0A/1\nt%2Fd%2F..%2Fe\n",
                client.get("t/?keys").body());
        assertEquals("t/b/2\nt/b0\n", client.get("t/?keys&limit=2&after=t/b/1").body());
        var page = "t/?keys&separator=/&limit=2&after=";
        assertEquals("t/a\nt/b/\n", client.get(page).body());
        assertEquals("t/b0\nt/c%0A/\n", client.get(page + "t/b/").body());
        assertEquals("t/d/\n", client.get(page + "t/c%0A/").body());
        assertEquals("200 ", summary(client.get(page + "t/d/")));
        assertTrue(client.get("?keys&separator=/").body().contains("t/\nt0\n"));
        assertEquals("200 6\n", summary(client.delete("t/?recurse")));
    }

    @Test
    void recursiveList_hasOneLineOfJsonForEachKey() {
        client.put("r/binary", "\u00ff");
        for (int i = 0; i < 3; i++) grpc.put("r/text" + i, "\"é😀\"\n".repeat(50_000));

        var lines = client.get("r/?recurse")
                .body()
                .lines()
                .map(line -> Json.parse(new String(line.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)))
                .toList();

        assertEquals(4, lines.size());
        assertEquals("/w==", lines.getFirst().get("value_base64").asText());
        assertEquals("r/text2", lines.getLast().get("key").asText());
        assertEquals("\"é😀\"\n".repeat(50_000), lines.getLast().get("value").asText());
    }

    @Test
    void blockingReadOfMissingKey_isWokenOnlyByThatKey() throws Exception {
        var read = block(client, "awaited?index=" + revision(client.put("other", "")));

        for (int i = 0; i < 10; i++) client.put("awaited-not", "");
        assertFalse(read.isDone());
        client.put("awaited", "here");

        assertEquals("200 here", summary(read.join()));
    }

    @Test
    void blockingList_isWokenByADeletion() throws Exception {
        var read = block(client, "gone/?keys&index=" + revision(client.put("gone/1", "")));

        long deleted = revision(client.delete("gone/1"));

        assertEquals("200 ", summary(read.join()));
        assertEquals(deleted, revision(read.join()));
    }

    @Test
    void blockingRead_returnsAfterWaitOrIfItMayHaveMissedAChange() {
        long index = revision(client.put("quiet", "1"));
        assertEquals("200 1", summary(client.get("quiet?wait=10ms&index=" + index)));
        assertEquals("200 1", summary(client.get("quiet?wait=10m&index=" + (index - 1))));

        client.put("other", "");
        grpc.compact(revision(client.put("other", "")), false);

        assertEquals("200 1", summary(client.get("quiet?wait=10m&index=" + index)));
        assertEquals(410, client.get("quiet?watch&index=" + index).statusCode());
    }

    @Test
    void clientDisconnects_itsWatchesAreClosed() throws Exception {
        try (var leaving = PlainClient.of(server)) {
            block(leaving, "never?wait=10m&index=" + revision(client.put("other", "")));
            leaving.watch("never?watch");
        }

        await("the watches are closed", () -> watchBytes() == 0);
    }

    @Test
    void noKeepAliveIsDue_watchBeginsWithItsIdAndHasOnlyEvents(@TempDir Path dir) throws Exception {
        try (var quiet = startWithKeepAlive(dir, "1 h");
                var own = PlainClient.of(quiet)) {
            long start = revision(own.put("a", ""));
            try (var events = own.watch("a?watch")) {
                assertEquals("id: " + start, events.next());
                own.delete("a");
                assertEquals(deleteEvent("a", start + 1) + "\nid: " + (start + 1), events.next());
            }
        }
    }

    @Test
    void watch_resumesAfterTheLastCompleteRevision() throws Exception {
        long start = revision(client.put("w/a", ""));
        try (var events = client.watch("w/?watch&recurse")) {
            assertEquals("id: " + start, next(events));
            assertEquals(KEEP_ALIVE, events.next());
            client.put("w/b", "one\n\nid: 7\r\n");
            var lines = next(events).lines().toList();
            assertEquals(List.of("event: put", "id: " + (start + 1)), List.of(lines.get(0), lines.get(2)));
            assertEquals(
                    "one\n\nid: 7\r\n",
                    Json.parse(lines.get(1).substring(6)).get("value").asText());
        }
        client.delete("w/?recurse");
        client.put("w/c", "");

        try (var events = client.watch("w/?watch&recurse&index=" + start, "Last-Event-ID", "" + (start + 1))) {
            assertEquals("id: " + (start + 1), next(events));
            assertEquals(deleteEvent("w/a", start + 2), next(events));
            assertEquals(deleteEvent("w/b", start + 2) + "\nid: " + (start + 2), next(events));
            assertTrue(next(events).endsWith("\nid: " + (start + 3)));
        }
    }

    @Test
    @Tag("slow")
    void revisionTooLargeForMemory_hasItsIdOnlyOnTheLastEvent() throws Exception {
        var keys = IntStream.range(10, 22)
                .mapToObj(i -> "big/" + i + "k".repeat(1 << 20))
                .toList();
        for (var key : keys) grpc.put(key, "");

        try (var events = client.watch("big/?watch&recurse")) {
            long deleted = revision(client.delete("big/?recurse"));

            assertEquals("id: " + (deleted - 1), next(events));
            for (var key : keys) {
                var id = key.equals(keys.getLast()) ? "\nid: " + deleted : "";
                assertTrue(next(events).equals(deleteEvent(key, deleted) + id), key.substring(0, 6));
            }
        }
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
        assertEquals(first.body(), client.get("once/?keys").body());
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
