package io.actd.extensions.registry.health;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.extensions.registry.health.Probe.Result;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a target sees of a probe. */
class ProbeExchangeTest {
    private static final Result PASSED = Result.of(true, "HTTP status 200");
    private static final String CHUNKED = "Transfer-Encoding: chunked\r\n\r\n";

    private final Prober prober = new Prober(List.of(Network.parse("127.0.0.1/32")));
    private final ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());

    ProbeExchangeTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        prober.close();
        server.close();
    }

    /** Otherwise the service logs a broken pipe (spring-boot#6153). */
    @ParameterizedTest
    @ValueSource(ints = {200, 503})
    void bodyAfterTheStatus_isReadBeforeTheConnectionCloses(int status) throws IOException {
        var result = probe("'type':'http','timeout':'30s'");
        try (var connection = server.accept()) {
            connection.setSendBufferSize(4096);
            readRequest(connection);
            write(connection, "HTTP/1.1 " + status + " X\r\n" + CHUNKED);
            for (int i = 0; i < 250; i++) write(connection, "1000\r\n" + "x".repeat(4096) + "\r\n");
            assertFalse(result.isDone());

            write(connection, "0\r\n\r\n");

            assertEquals(-1, connection.getInputStream().read());
            assertEquals(Result.of(status == 200, "HTTP status " + status), result.join());
        }
    }

    @Test
    void endlessBody_isCutEvenIfItIsMostlyFraming() throws IOException {
        var result = probe("'type':'http','timeout':'30s'");
        try (var connection = server.accept()) {
            write(connection, "HTTP/1.1 200 OK\r\n" + CHUNKED);

            assertThrows(IOException.class, () -> {
                for (int i = 0; i < 20_000; i++) write(connection, "1;" + "x".repeat(4000) + "\r\nx\r\n");
            });
            assertEquals(PASSED, result.join());
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(strings = {"5\r\nab", "junk\r\n"})
    void stalledOrMalformedBody_leavesTheVerdictToTheStatus(String body) throws IOException {
        var result = probe("'type':'http'");
        try (var connection = server.accept()) {
            write(connection, "HTTP/1.1 200 OK\r\n" + CHUNKED + body);

            assertEquals(PASSED, result.join());
        }
    }

    @Test
    void headers_replaceTheDefaults() throws IOException {
        probe("'type':'http','timeout':'30s','headers':{'Host':'shop','Accept':' a/b','X-Token':'t'}");
        try (var connection = server.accept()) {
            assertEquals(
                    List.of(
                            "Accept: a/b",
                            "GET / HTTP/1.1",
                            "Host: shop",
                            "X-Token: t",
                            "connection: close",
                            "user-agent: actd-health-check"),
                    readRequest(connection));
        }
    }

    /** consul#9473 */
    @ParameterizedTest
    @CsvSource({"http,", "http, shop", "http, shop.example.org", "grpc,", "grpc, shop"})
    void serverNameOrHost_isSentAsSniAlsoWithoutADot(String type, @Nullable String name) throws IOException {
        probe("'type':'" + type + "','timeout':'30s','tls':true"
                + (name == null ? "" : ",'tls_server_name':'" + name + "'"));
        try (var connection = server.accept()) {
            var in = new DataInputStream(connection.getInputStream());
            in.skipNBytes(3);
            var clientHello = new String(in.readNBytes(in.readUnsignedShort()), ISO_8859_1);

            var expected = name == null ? "localhost" : name;
            assertTrue(clientHello.contains("\0\0" + (char) expected.length() + expected)); // RFC 6066 §3
        }
    }

    private CompletableFuture<Result> probe(String fields) {
        var definition = DefinitionParser.parse(
                ByteString.copyFromUtf8("web/localhost:" + server.getLocalPort()),
                ByteString.copyFromUtf8("{" + fields.replace('\'', '"') + "}"));
        return prober.probe(((Definition.Valid) definition).probe());
    }

    private static List<String> readRequest(Socket connection) throws IOException {
        return new BufferedReader(new InputStreamReader(connection.getInputStream(), ISO_8859_1))
                .lines()
                .takeWhile(line -> !line.isEmpty())
                .sorted()
                .toList();
    }

    private static void write(Socket connection, String text) throws IOException {
        connection.getOutputStream().write(text.getBytes(ISO_8859_1));
    }
}
