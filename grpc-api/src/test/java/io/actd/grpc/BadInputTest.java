package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.recorded.Certificates;
import io.actd.grpc.rpc.FrameValidator;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.TestSize;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Requests that no gRPC library would send, over a plain HTTP/2 client. All use one connection, and a valid call
 * follows each: no request may close the connection.
 */
class BadInputTest {
    private static final ByteString VALID = TestServer.frame(
            PutRequest.newBuilder().setKey(bytes("k")).setValue(bytes("v")).build());

    private static TestServer server;
    private static HttpClient client;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        // Uses TLS, because the JDK's client does not support HTTP/2 with prior knowledge.
        try (var certificates = new Certificates(Files.createDirectory(dir.resolve("certificates")))) {
            var context = certificates.server(false);
            server = TestServer.start(
                    dir, TestApiConfig.defaults("3.6.0"), ApiMetrics.NONE, 2L << 30, api -> api, context, "");
            client = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_2)
                    .sslContext(certificates.client(""))
                    .build();
        }
    }

    @AfterAll
    static void stop() throws Exception {
        client.close();
        server.close();
    }

    private static URI uri(String path) {
        return URI.create("https://127.0.0.1:" + server.port() + path);
    }

    private static HttpRequest.Builder put(ByteString body) {
        return chunked("/etcdserverpb.KV/Put", body);
    }

    private static HttpRequest.Builder chunked(String path, ByteString... chunks) {
        var parts = List.of(chunks).stream().map(ByteString::toArray).toList();
        return HttpRequest.newBuilder(uri(path))
                .POST(HttpRequest.BodyPublishers.ofByteArrays(parts))
                .header("content-type", "application/grpc");
    }

    /** Returns the responses to the given request and to a valid one sent after it. */
    private static List<HttpResponse<byte[]>> exchange(HttpRequest.Builder bad) throws Exception {
        return List.of(send(bad), send(put(VALID)));
    }

    private static HttpResponse<byte[]> send(HttpRequest.Builder request) throws Exception {
        var send = client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray())
                .get(60, TimeUnit.SECONDS);
        assertEquals(HttpClient.Version.HTTP_2, send.version());
        return send;
    }

    /** Returns the status of the bad request as {@code CODE text}, after checking that the valid one succeeded. */
    private static String status(HttpRequest.Builder bad) throws Exception {
        var both = exchange(bad);
        assertEquals(200, both.get(1).statusCode());
        assertTrue(both.get(1).headers().firstValue("grpc-status").isEmpty());
        var headers = both.getFirst().headers();
        return headers.firstValue("grpc-status").orElseThrow() + " "
                + headers.firstValue("grpc-message").orElseThrow();
    }

    @Test
    void validRequest_getsTheResponseHeadersOfEtcd() throws Exception { // spec MD-4
        var headers = send(put(VALID)).headers();
        assertEquals(List.of("application/grpc"), headers.allValues("content-type"));
        assertEquals(List.of(), headers.allValues("grpc-encoding"));
    }

    @Test
    void malformedFrames_failOnlyTheCall() throws Exception {
        assertEquals("13 grpc: received no request message", status(put(ByteString.emptyByteString())));
        assertEquals("13 unexpected EOF", status(put(ByteString.fromInts(0, 0, 0))));
        assertEquals("13 unexpected EOF", status(put(ByteString.fromInts(0, 0, 0, 0, 9, 1))));
        assertEquals("13 grpc: received unexpected payload format 7", status(put(ByteString.fromInts(7, 0, 0, 0, 0))));
        assertEquals(
                "13 grpc: compressed flag set with identity or empty encoding",
                status(put(ByteString.fromInts(1, 0, 0, 0, 0))));
        assertEquals(
                "8 grpc: received message larger than max (4294967295 vs. 2097152)",
                status(put(ByteString.fromInts(0, 255, 255, 255, 255, 1, 2, 3))));
        assertEquals(
                "13 grpc: received more than one request message for a unary call", status(put(VALID.concat(VALID))));
    }

    @Test
    @Tag("slow")
    void malformedChunkedFrames_failOnlyTheCall() throws Exception {
        var path = "/etcdserverpb.KV/Put";
        assertEquals(
                "13 unexpected EOF", status(chunked(path, ByteString.fromInts(0, 0), ByteString.fromInts(0, 0, 9))));
        assertEquals(
                "8 grpc: received message larger than max (4294967295 vs. 2097152)",
                status(chunked(path, ByteString.fromInts(0, 255), ByteString.fromInts(255, 255, 255, 1))));
        assertEquals(
                "13 grpc: received more than one request message for a unary call",
                status(chunked(path, VALID, VALID, VALID)));
    }

    @Test
    void garbageInValidFrame_failsToUnmarshal() throws Exception {
        var text = status(put(ByteString.fromInts(0, 0, 0, 0, 3, 0x0a, 0x7f, 1)));
        assertTrue(text.startsWith("13 grpc: error unmarshalling request: "), text);
    }

    /** A stack overflow in the stage that reads a stream would end the member. */
    @ParameterizedTest
    @ValueSource(strings = {"/etcdserverpb.KV/Put", "/etcdserverpb.Lease/LeaseKeepAlive"})
    void gzipWithManyEmptyMembers_isServed(String path) throws Exception {
        var message = path.endsWith("Put") ? VALID.drop(5).toArray() : new byte[] {8, 1};
        var empty = compressed(new byte[0]).drop(5).toArray();
        var members = new ByteArrayOutputStream();
        for (int i = 0; i < 90_000; i++) members.write(empty);
        members.write(compressed(message).drop(5).toArray());
        var frame = FrameValidator.withPrefix(members.size(), members.toByteArray());
        frame[0] = 1;
        for (var response : exchange(chunked(path, ByteString.fromArray(frame)).header("grpc-encoding", "gzip"))) {
            assertTrue(response.body().length > 0, response.headers()::toString);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void jsonFarAboveTheLimit_getsTheErrorOfTheLimit(boolean withLength) throws Exception {
        var body = new byte[TestSize.of(10_000_000, 30_000_000)]; // the limit is 8 MiB
        var publisher = withLength
                ? HttpRequest.BodyPublishers.ofByteArray(body)
                : HttpRequest.BodyPublishers.ofByteArrays(List.of(body));
        var both = exchange(HttpRequest.newBuilder(uri("/v3/kv/put")).POST(publisher));
        var text = ByteString.fromArray(both.getFirst().body()).utf8String();
        assertTrue(text.contains("actd: received JSON larger than max"), text);
        assertEquals(200, both.getLast().statusCode());
    }

    @Test
    void pathWithTooManySegments_failsOnlyTheRequest() throws Exception {
        var both = exchange(HttpRequest.newBuilder(uri("/a".repeat(100_000) + "/..".repeat(100_000))));
        assertEquals(
                List.of(414, 200), both.stream().map(HttpResponse::statusCode).toList());
    }

    @Test
    void compressedRequests_onlyBoundedGzipIsAccepted() throws Exception { // spec LM-2
        var unknown = put(VALID).header("grpc-encoding", "snappy");
        assertEquals("12 grpc: Decompressor is not installed for grpc-encoding \"snappy\"", status(unknown));
        for (var response : exchange(put(compressed(VALID.drop(5).toArray())).header("grpc-encoding", "gzip"))) {
            assertTrue(response.headers().firstValue("grpc-status").isEmpty());
        }
        var bomb = status(put(compressed(new byte[3_000_000])).header("grpc-encoding", "gzip"));
        assertEquals("8 grpc: received message after decompression larger than max 2097152", bomb);
        var broken = status(put(ByteString.fromInts(1, 0, 0, 0, 2, 1, 2)).header("grpc-encoding", "gzip"));
        assertTrue(broken.startsWith("13 grpc: failed to decompress the received message"), broken);
    }

    private static ByteString compressed(byte[] message) throws Exception {
        var sink = new ByteArrayOutputStream();
        try (var gzip = new GZIPOutputStream(sink)) {
            gzip.write(message);
        }
        int size = sink.size();
        return ByteString.fromInts(1, size >>> 24, size >>> 16 & 255, size >>> 8 & 255, size & 255)
                .concat(ByteString.fromArray(sink.toByteArray()));
    }

    @Test
    void malformedOrExpiredTimeout_failsTheCall() throws Exception {
        var timeout = put(VALID).header("grpc-timeout", "soon");
        assertEquals("13 malformed grpc-timeout: soon", status(timeout));
        var late = put(VALID).header("grpc-timeout", "1n");
        assertEquals("4 context deadline exceeded", status(late));
    }

    @Test
    void malformedPaths_areUnimplemented() throws Exception {
        assertEquals("12 malformed method name: \"/etcdserverpb.KV\"", status(chunked("/etcdserverpb.KV", VALID)));
        assertEquals("12 malformed method name: \"/a.B/\"", status(chunked("/a.B/", VALID)));
        assertEquals(
                "12 unknown method Put?x for service etcdserverpb.KV",
                status(chunked("/etcdserverpb.KV/Put?x", VALID)));
        assertEquals("12 unknown service etcdserverpb.KV/Put", status(chunked("/etcdserverpb.KV/Put/more", VALID)));
    }

    @Test
    void wrongContentTypeOrMethod_isAnHttpError() throws Exception {
        var json = put(VALID).setHeader("content-type", "application/json");
        assertEquals(List.of(415, 200), codes(exchange(json)));
        var get = put(VALID).method("GET", HttpRequest.BodyPublishers.ofByteArray(VALID.toArray()));
        assertEquals(List.of(405, 200), codes(exchange(get)));
    }

    private static List<Integer> codes(List<HttpResponse<byte[]>> responses) {
        return responses.stream().map(HttpResponse::statusCode).toList();
    }

    @Test
    void garbageInStream_leavesConnectionUsable() throws Exception {
        var watch = "/etcdserverpb.Watch/Watch";
        for (var body : List.of(ByteString.fromInts(7, 0, 0, 0, 0), ByteString.fromInts(0, 255, 255, 255, 255))) {
            for (var send : exchange(chunked(watch, body, body))) assertEquals(200, send.statusCode());
        }
        var unknown = chunked(watch, VALID).header("grpc-encoding", "snappy");
        assertEquals("12 grpc: Decompressor is not installed for grpc-encoding \"snappy\"", status(unknown));
    }
}
