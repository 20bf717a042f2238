package io.actd.extensions.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.ExtensionServer;
import io.actd.grpc.TestServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsoleEndpointTest {
    private static TestServer server;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = ExtensionServer.start(dir, new ConsoleExtension());
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static HttpResponse<String> send(String method, String path, String... headers) throws Exception {
        try (var client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
                    .method(method, HttpRequest.BodyPublishers.noBody());
            if (headers.length > 0) request.headers(headers);
            return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    private static HttpResponse<String> get(String path) throws Exception {
        return send("GET", path);
    }

    @Test
    void pathWithManySegments_doesNotOverflowTheStack() {
        assertTrue(new ConsoleEndpoint(server.system()).serves("GET", "/ui" + "/a".repeat(100_000) + "/?b"));
    }

    @Test
    void consolePage_forbidsOtherHostsInlineCodeAndFraming() throws Exception {
        var page = get("/ui/");
        assertEquals(200, page.statusCode());
        var policy = page.headers().firstValue("Content-Security-Policy").orElseThrow();
        assertTrue(policy.startsWith("default-src 'none'; script-src 'self';"), policy);
        assertTrue(policy.contains("frame-ancestors 'none'"), policy);
        assertEquals(
                "nosniff", page.headers().firstValue("X-Content-Type-Options").orElseThrow());
    }

    @Test
    void consoleFileWithItsEtag_isNotSentAgain() throws Exception {
        var etag = get("/ui/lib/preact.js").headers().firstValue("ETag").orElseThrow();
        assertEquals(
                304, send("GET", "/ui/lib/preact.js", "If-None-Match", etag).statusCode());
        assertEquals(200, send("GET", "/ui/app.js", "If-None-Match", etag).statusCode());
    }

    @Test
    void pathsOutsideTheConsole_serveNoResource() throws Exception {
        assertEquals(404, get("/ui/missing.js").statusCode());
        assertEquals(404, get("/ui/lib/").statusCode());
        assertEquals(307, get("/ui/..%2fhttp/ConsoleEndpoint.class").statusCode());
        assertEquals(405, send("POST", "/ui/").statusCode());
    }

    @Test
    void rootPath_redirectsOnlyBrowsersToTheConsole() throws Exception {
        assertEquals(404, get("/").statusCode());
        for (var response : List.of(get("/ui"), send("GET", "/", "Accept", "text/html,*/*;q=0.8"))) {
            assertEquals("ui/", response.headers().firstValue("Location").orElseThrow());
        }
    }
}
