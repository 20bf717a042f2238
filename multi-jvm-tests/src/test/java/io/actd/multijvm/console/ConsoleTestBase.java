package io.actd.multijvm.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Iterables;
import io.actd.multijvm.client.Browser;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * One Chromium, and a client of the JSON gateway, for the member that a subclass starts. The tests of a class share
 * both, so each uses its own keys and lease IDs. Keys and values are strings with one character for each byte.
 */
@SuppressWarnings("NullAway.Init")
abstract class ConsoleTestBase {
    static final String MARKUP = "<img src=x onerror=alert(1)><script>alert(2)</script>";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final int MAX_TXN_OPS = 128;
    private static final int DESKTOP_WIDTH = 1440;
    private static final int PHONE_WIDTH = 390;
    private static final int HEIGHT = 900;
    private static final String FIND_LAYOUT_FAULTS = """
            const faults = [], page = document.documentElement, width = page.clientWidth;
            if (page.scrollWidth > width) faults.push('the page scrolls sideways');
            const root = document.querySelector('dialog[open]') ?? document.body;
            for (const diff of root.querySelectorAll('.diff, .card:has(> .diff)'))
              if (diff.scrollHeight > diff.clientHeight + 1 || diff.scrollWidth > diff.clientWidth + 1) faults.push('a diff is cut off');
            for (const element of root.querySelectorAll('a, button, input, select, td, h2, .mono')) {
              const box = element.getBoundingClientRect(), name = element.outerHTML.slice(0, 200);
              if (!box.width) continue;
              const below = element.matches('dialog footer *') && box.bottom > innerHeight;
              if (box.left < 0 || box.right > width + 1 || below) faults.push('off the screen: ' + name);
              for (const text of [...element.childNodes].filter(node => node instanceof Text)) {
                const range = new Range();
                range.selectNode(text);
                const lines = range.getClientRects().length;
                if (lines > 2 && text.length / lines < 10) faults.push(lines + ' short lines: ' + name);
              }
            }
            return faults;
            """;

    @RegisterExtension
    static final Servers servers = new Servers();

    static Browser browser;

    /** Where the browser saves downloads. */
    static Path downloads;

    /** The member whose console the browser shows, and to which {@link #call} goes. */
    static ServerProcess member;

    /** The token of {@link #call}; empty while authentication is disabled. */
    static String token;

    @BeforeAll
    static void startBrowser() {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no console");
        token = "";
        downloads = servers.newDirectory();
        browser = new Browser(downloads);
        browser.resize(DESKTOP_WIDTH, HEIGHT);
    }

    @AfterEach
    void leavePageAndCheckBrowserLog() {
        browser.open("about:blank");
        assertEquals(List.of(), browser.errors());
    }

    @AfterAll
    static void stopBrowser() {
        if (browser != null) browser.close();
        browser = null;
    }

    /** Clicks a button of the open dialog, and waits until the dialog has closed. */
    static void confirm(String action) {
        browser.click("dialog button", action);
        browser.seesNo("dialog");
    }

    /**
     * Checks the open dialog, or else the page, at the width of a phone: nothing is off the screen, and no text wraps
     * every few characters. With {@code -Dactd.screenshots=DIRECTORY}, it also saves pictures under this name.
     */
    static void checkLayout(String name) {
        var directory = System.getProperty("actd.screenshots");
        for (int width : List.of(PHONE_WIDTH, DESKTOP_WIDTH)) {
            browser.resize(width, HEIGHT);
            if (width == PHONE_WIDTH) browser.findsNothing(FIND_LAYOUT_FAULTS);
            if (directory == null) continue;
            for (var theme : List.of("dark", "light")) {
                browser.preferColorScheme(theme);
                browser.screenshot(Path.of(directory), "%s-%d-%s.png".formatted(name, width, theme));
            }
        }
    }

    static void put(String key, String value) {
        put(key, value, 0);
    }

    static void put(String key, String value, long lease) {
        call("kv/put", "{'key':'%s','value':'%s','lease':'" + lease + "'}", key, value);
    }

    /** Writes in the order of the map, in several transactions. */
    static void putAll(Map<String, String> values) {
        var put = "{'request_put':{'key':'%s','value':'%s'}}";
        for (var batch : Iterables.partition(values.entrySet(), MAX_TXN_OPS)) {
            var puts = batch.stream()
                    .map(entry -> put.formatted(base64(entry.getKey()), base64(entry.getValue())))
                    .collect(Collectors.joining(","));
            call("kv/txn", "{'success':[" + puts + "]}");
        }
    }

    /**
     * Writes the keys of a Pekko application under {@code PARENTapps/shop-}. {@code ConsoleFixtureIT} checks them
     * against the real plugins.
     */
    static void putPekkoApplication(String parent) throws IOException {
        var lease = call("lease/grant", "{'TTL':3600}").path("ID").asLong();
        for (var kv : JSON.readTree(ConsoleTestBase.class.getResourceAsStream("/pekko-application.json"))) {
            put(
                    parent + new String(kv.path("key").binaryValue(), ISO_8859_1),
                    new String(Base64.getDecoder().decode(kv.path("value").asText()), ISO_8859_1),
                    kv.has("lease") ? lease : 0);
        }
    }

    static String get(String key) {
        var value = call("kv/range", "{'key':'%s'}", key).at("/kvs/0/value").asText();
        return new String(Base64.getDecoder().decode(value), ISO_8859_1);
    }

    /** As {@link #post}, for a request that must succeed. */
    static JsonNode call(String path, String json, String... bytes) {
        var response = post(path, json, bytes);
        assertFalse(response.has("code"), response.toString());
        return response;
    }

    static void assertFails(String message, String path, String json) {
        var response = post(path, json);
        assertTrue(response.path("message").asText().contains(message), response.toString());
    }

    /** Calls the gateway. The request has single quotes, and a {@code %s} for each of the byte strings. */
    static JsonNode post(String path, String json, String... bytes) {
        var body = json.replace('\'', '"')
                .formatted(Arrays.stream(bytes).map(ConsoleTestBase::base64).toArray());
        var request = HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + "/v3/" + path))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        if (!token.isEmpty()) request.header("Authorization", token);
        try {
            return JSON.readTree(HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                    .join()
                    .body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String base64(String bytes) {
        return Base64.getEncoder().encodeToString(bytes.getBytes(ISO_8859_1));
    }
}
