package io.actd.multijvm.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Iterables;
import io.actd.multijvm.SecureCluster;
import io.actd.multijvm.client.Await;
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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.openqa.selenium.Keys;

/**
 * One Chromium on the console of a follower of three members, over TLS, with authentication enabled. The users are root
 * and alice, who may read {@code team/}. Keys and values are strings with one character per byte.
 *
 * <p>All subclasses in a JVM share the cluster and the browser, and run one at a time. A test uses its own keys and lease
 * IDs, and removes what other tests would see. If it kills a member, the next test gets a new cluster.
 */
@ResourceLock("console")
@SuppressWarnings("NullAway.Init")
abstract class ConsoleTestBase {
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

    static final Servers servers = new Servers();
    static List<ServerProcess> members = List.of();
    static ServerProcess follower;
    static Browser browser;
    /** Where the browser saves downloads. */
    static Path files;

    private static String console;
    private static String rootToken = "";

    @RegisterExtension
    static final Lifecycle lifecycle = new Lifecycle();

    static final class Lifecycle implements BeforeEachCallback, TestExecutionExceptionHandler {
        /** Not before all, so that the report names each skipped test. */
        @Override
        public void beforeEach(ExtensionContext context) {
            assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no console");
            Browser.requireInstalled();
            // JUnit closes the values of the root store, newest first, after the last test.
            var store = context.getRoot().getStore(ExtensionContext.Namespace.create(Lifecycle.class));
            store.getOrComputeIfAbsent("servers", key -> (AutoCloseable) servers::closeAll);
            files = store.getOrComputeIfAbsent("files", key -> servers.newDirectory(), Path.class);
            browser = store.getOrComputeIfAbsent("browser", key -> new Browser(files), Browser.class);
            browser.resize(DESKTOP_WIDTH, HEIGHT);
            rootToken = "";
            if (members.isEmpty() || !members.stream().allMatch(ServerProcess::isAlive)) startCluster();
            rootToken = call("auth/authenticate", "{'name':'root','password':'secret'}")
                    .path("token")
                    .asText();
        }

        @Override
        public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
            servers.handleTestExecutionException(context, failure);
        }
    }

    private static void startCluster() {
        members.forEach(ServerProcess::close);
        var cluster = new SecureCluster(servers, servers.newDirectory());
        members = cluster.start(
                "--client-cert-auth=false", "--trusted-ca-file=", "--bcrypt-cost=4", "--election-timeout=5000");
        follower = members.getFirst();
        if (leader() == follower) follower = members.getLast();
        console = cluster.endpoints().get(members.indexOf(follower)) + "/ui/";
        for (var name : List.of("root", "alice")) {
            call("auth/user/add", "{'name':'%s','password':'secret'}".formatted(name));
            call("auth/role/add", "{'name':'%s'}".formatted(name));
            call("auth/user/grant", "{'user':'%s','role':'%s'}".formatted(name, name));
        }
        call("auth/role/grant", "{'name':'alice','perm':{'key':'%s','range_end':'%s'}}", "team/", "team0");
        call("auth/enable", "{}");
    }

    @AfterEach
    void leavePageAndCheckBrowserLog() {
        browser.open("about:blank");
        assertEquals(List.of(), browser.errors());
    }

    static void open(String page) {
        open("root", page);
    }

    /** Follows a link to a page, logged in as the user. */
    static void open(String name, String page) {
        browser.open(console + "#/" + page);
        browser.sees(".login, nav footer p");
        if (browser.texts(".login").isEmpty()) {
            if (browser.texts("nav button").contains("Log out " + name)) return;
            browser.click("button", "Log out");
        }
        browser.type(".login [name=user]", name);
        browser.type(".login [name=password]", "secret" + Keys.ENTER);
        browser.seesNo(".login");
        browser.sees("nav", "Log out " + name);
    }

    /** Replaces the text in the editor. */
    static void typeValue(String text) {
        browser.click(".CodeMirror", "");
        browser.sees(".CodeMirror-focused");
        browser.pressWithControl("a", text);
    }

    /** Checks the open dialog, or else the page: nothing is off the screen, and no text wraps every few characters. */
    static void assertFitsPhone() {
        assertFitsPhone(browser);
    }

    static void assertFitsPhone(Browser browser) {
        browser.resize(PHONE_WIDTH, HEIGHT);
        browser.findsNothing(FIND_LAYOUT_FAULTS);
        browser.resize(DESKTOP_WIDTH, HEIGHT);
    }

    static void usePhone() {
        browser.resize(PHONE_WIDTH, HEIGHT);
    }

    /** With {@code -Dactd.screenshots=DIRECTORY}, saves the whole page at both widths and in both themes. */
    static void screenshots(String name) {
        screenshots(browser, name);
    }

    static void screenshots(Browser browser, String name) {
        var directory = System.getProperty("actd.screenshots");
        if (directory == null) return;
        for (int width : List.of(PHONE_WIDTH, DESKTOP_WIDTH)) {
            browser.resize(width, HEIGHT);
            var height = (Number) browser.script("return Math.min(4000, document.documentElement.scrollHeight)");
            if (browser.texts("dialog").isEmpty()) browser.resize(width, height.intValue());
            for (var theme : List.of("dark", "light")) {
                browser.preferColorScheme(theme);
                browser.screenshot(Path.of(directory), "%s-%d-%s.png".formatted(name, width, theme));
            }
        }
        browser.resize(DESKTOP_WIDTH, HEIGHT);
    }

    static String name(ServerProcess member) {
        return "m" + (members.indexOf(member) + 1);
    }

    /** Waits until {@link #follower} knows a leader that is alive. After an election, that may be itself. */
    static ServerProcess leader() {
        var leaders = new ArrayList<ServerProcess>();
        Await.until("there is a leader", Browser.TIMEOUT, () -> {
            var status = call("actd/status", "{}");
            status.findValues("member").stream()
                    .filter(member -> member.path("ID").equals(status.path("leader")))
                    .map(member -> members.get(
                            Integer.parseInt(member.path("name").asText().substring(1)) - 1))
                    .filter(ServerProcess::isAlive)
                    .forEach(leaders::add);
            return !leaders.isEmpty();
        });
        return leaders.getFirst();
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

    /** @param folders prefixes that end with a slash */
    static void deleteFolders(String... folders) {
        for (var folder : folders)
            call("kv/deleterange", "{'key':'%s','range_end':'%s'}", folder, folder.replaceFirst("/$", "0"));
    }

    static String get(String key) {
        var value = call("kv/range", "{'key':'%s'}", key).at("/kvs/0/value").asText();
        return new String(Base64.getDecoder().decode(value), ISO_8859_1);
    }

    /** Calls the gateway as root. The request has single quotes, and a {@code %s} for each of the byte strings. */
    static JsonNode call(String path, String json, String... bytes) {
        var body = json.replace('\'', '"')
                .formatted(Arrays.stream(bytes).map(ConsoleTestBase::base64).toArray());
        var request = HttpRequest.newBuilder(URI.create("http://" + follower.endpoint() + "/v3/" + path))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        if (!rootToken.isEmpty()) request.header("Authorization", rootToken);
        try {
            var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
            assertEquals(200, response.statusCode(), response.body());
            return JSON.readTree(response.body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    static String base64(String bytes) {
        return Base64.getEncoder().encodeToString(bytes.getBytes(ISO_8859_1));
    }
}
