package io.actd.node.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With default flags, every HTTP port of a member refuses the web pages of other origins. */
class WebPagesTest {
    private static final String BROWSER = "User-Agent: Mozilla/5.0\r\nAccept-Language: en\r\n";
    private static final String DIRECT = BROWSER + "Connection: keep-alive\r\n";
    private static final Map<String, Integer> PORTS =
            Map.of("client", Ports.free(), "peer", Ports.free(), "metrics", Ports.free(), "management", Ports.free());

    private static Actd member;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var flags = new HashMap<>(MemberFlags.of("m1", dir, url("client"), url("peer"), "m1=" + url("peer")));
        flags.put("listen-metrics-urls", url("metrics"));
        flags.put("listen-management-urls", url("management"));
        flags.put("advertise-client-urls", "http://m1.example:" + PORTS.get("client"));
        member = Actd.start(flags);
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @ParameterizedTest
    @CsvSource({"client, /version", "peer, /members", "metrics, /metrics", "management, /alive"})
    void port_refusesOnlyForeignPages(String name, String path) throws Exception {
        int port = PORTS.get(name);

        assertEquals(403, get(port, path, "localhost:" + port, DIRECT + "Origin: http://localhost:3000\r\n"));
        assertEquals(403, get(port, path, "page.example:" + port, DIRECT));
        assertEquals(403, get(port, path, "page.example:" + port, BROWSER));
        assertEquals(200, get(port, path, "localhost:" + port, DIRECT));
        assertEquals(200, get(port, path, "proxy.example", BROWSER));
        assertEquals(200, get(port, path, "any.example:" + port, "User-Agent: curl/8.5.0\r\n"));
    }

    @Test
    void advertisedName_servesTheConsole() throws Exception {
        int port = PORTS.get("client");
        assertEquals(200, get(port, "/ui/", "m1.example:" + port, DIRECT));
    }

    @Test
    void proxyReplacesTheHost_consoleLoadsItsScripts() throws Exception {
        int port = PORTS.get("client");
        var headers = BROWSER + "Origin: http://proxy.example\r\n";
        assertEquals(200, get(port, "/ui/app.js", "127.0.0.1:" + port, headers));
        assertEquals(403, get(port, "/v1/kv/a", "127.0.0.1:" + port, headers));
    }

    private static String url(String name) {
        return "http://127.0.0.1:" + PORTS.get(name);
    }

    /** Returns the status of a request. Java's HTTP client would not send these headers. */
    private static int get(int port, String path, String host, String headers) throws IOException {
        try (var socket = new Socket("127.0.0.1", port)) {
            var request = "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n" + headers + "\r\n";
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            var status = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)).readLine();
            return Integer.parseInt(status.substring("HTTP/1.1 ".length(), "HTTP/1.1 200".length()));
        }
    }
}
