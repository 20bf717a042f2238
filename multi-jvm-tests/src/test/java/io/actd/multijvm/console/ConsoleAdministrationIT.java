package io.actd.multijvm.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Browser;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

/**
 * Drives the Access and Maintenance pages, with JWTs. It has a cluster of its own, because it compacts, moves the leader
 * and disables authentication.
 */
@Tag("slow")
class ConsoleAdministrationIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** Withholds the last line of the next snapshot, as a proxy might. The response then ends, breaks or stalls. */
    private static final String CUT_SNAPSHOT = """
            const [ending, original] = [arguments[0], fetch];
            window.fetch = async (url, options) => {
              if (!url.endsWith('/snapshot')) return original(url, options);
              window.fetch = original;
              const text = (await (await original(url, options)).text()).trimEnd();
              return new Response(new ReadableStream({
                start: body => body.enqueue(new TextEncoder().encode(text.slice(0, text.lastIndexOf('\\n') + 1))),
                pull: body => ending === 'stall' ? options.signal.onabort = () => body.error() : body[ending](),
              }));
            };""";

    @RegisterExtension
    static final Servers servers = new Servers();

    private static String url;
    private static String token = "";
    private static Path downloads;
    private static Browser browser;

    @BeforeAll
    static void start() throws IOException {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no console");
        Browser.requireInstalled();
        var key = Files.writeString(servers.newDirectory().resolve("key"), "k".repeat(64));
        var jwt = "--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + key;
        var configs =
                servers.configureCluster(ServerUnderTest.ACTD, 2, jwt, "--bcrypt-cost=4", "--election-timeout=10000");
        var members = configs.stream().map(servers::launch).toList();
        members.forEach(ServerProcess::awaitReady);
        url = "http://" + members.getFirst().endpoint();
        Await.until(
                "the cluster version is set", TIMEOUT, () -> post("", "actd/transfer-leadership", "{'target_id':'1'}")
                        .toString()
                        .contains("bad leader transferee"));
        addUser("root", "root");
        call("auth/enable", "{}");
        token = tokenOf("root", "secret");
        downloads = servers.newDirectory();
        browser = new Browser(downloads);
    }

    @AfterEach
    void checkBrowserLog() {
        browser.open("about:blank");
        assertEquals(List.of(), browser.errors());
    }

    @AfterAll
    static void stop() {
        if (browser != null) browser.close();
    }

    @Test
    void userWithMarkupInItsName_isCreatedChangedAndDeleted() {
        var name = "<img src=x onerror=alert(1)> ";
        open("root", "access");
        browser.click("button", "New user");
        browser.type("dialog [name=user]", name);
        browser.click("dialog .choice", "root");
        typePasswords("first", "typo");
        browser.click("dialog button", "Create");
        browser.sees("dialog", "The passwords differ");
        checkLayout("new-user");
        typePasswords("first", "first");
        confirm("Create");
        assertEquals("[\"root\"]", rolesOf(name));
        assertFalse(tokenOf(name, "first").isEmpty());

        clickInRow("#users", "alert(1)>\\x20", "Password");
        typePasswords("second", "second");
        confirm("Change password");
        assertFalse(tokenOf(name, "second").isEmpty());

        clickInRow("#users", "<img", "Delete");
        confirm("Delete");
        assertFails("not found", "auth/user/get", "{'name':'%s'}", name);
    }

    @Test
    void userWithoutPassword_cannotLogIn() {
        open("root", "access");
        browser.click("button", "New user");
        browser.type("dialog [name=user]", "machine");
        browser.click("dialog .choice", "No password");
        confirm("Create");
        assertEquals("", rolesOf("machine"));
        assertFails("authentication failed", "auth/authenticate", "{'name':'machine'}");
    }

    @Test
    void roleWithEachKindOfPermission_isCreatedChangedAndDeleted() {
        open("root", "access");
        browser.click("button", "New role");
        browser.type("dialog [name=role]", "__proto__");
        browser.type(".grant [name=key]", "a/");
        addPermission("Key", "b\\xff");
        addPermission("Range", "c");
        browser.type(".grant [name=end]", "a");
        browser.click("dialog button", "Create");
        browser.sees("dialog", "from c to before a is empty");
        browser.type(".grant [name=end]", "x");
        checkLayout("new-role");
        confirm("Create");
        assertEquals(List.of("READ a/..a0", "READ bÿ..", "READ c..x"), permissionsOf("__proto__"));

        clickInRow("#roles", "__proto__", "Permissions");
        browser.click(".grant button", "Remove");
        browser.send(".grant [name=type]", "Write");
        browser.sees("dialog .notice", "Revoked", "a/*");
        confirm("Save");
        assertEquals(List.of("WRITE bÿ..", "READ c..x"), permissionsOf("__proto__"));
        browser.sees("#roles", "Write b\\xff");
        checkLayout("access");

        clickInRow("#roles", "__proto__", "Delete");
        confirm("Delete");
        assertFails("not found", "auth/role/get", "{'role':'__proto__'}");
    }

    @Test
    void manyUsersAndRoles_arePagedAndNotReadAgainAfterAChange() {
        for (int i = 100; i < 125; i++) {
            call("auth/role/add", "{'name':'team%s'}", i);
            addUser("user" + i, "team" + i);
        }
        open("root", "access");
        browser.type("#users input", "user");
        browser.sees("#users h2", "Users 25");
        browser.click("#users button", "Next");
        browser.sees("#users", "user120 team120", "Page 2");
        browser.script("performance.clearResourceTimings()");
        clickInRow("#roles", "team120", "Delete");
        browser.sees("dialog", "revoked from 1 user");
        confirm("Delete");
        browser.sees("#users", "user120 None");
        var reads = "return performance.getEntriesByType('resource').filter(e => e.name.endsWith('/get')).length";
        assertEquals(2L, browser.script(reads), "root and user120");
    }

    @Test
    void ownPasswordChanges_sessionContinuesUntilTheUserIsDeleted() {
        addUser("carol", "root");
        open("carol", "access");
        clickInRow("#users", "carol", "Password");
        typePasswords("new", "new");
        confirm("Change password");
        assertFalse(tokenOf("carol", "new").isEmpty());
        clickInRow("#users", "carol", "Delete");
        browser.sees("dialog", "your own user");
        browser.click("dialog button", "Delete");
        browser.sees(".login", "Log in");
        assertFails("not found", "auth/user/get", "{'name':'carol'}");
    }

    @Test
    void ownRootRoleIsRevoked_pagesExplainWhatIsMissing() {
        call("auth/role/add", "{'name':'viewer'}");
        call("auth/role/grant", "{'name':'viewer','perm':{'key':'AA==','range_end':'AA=='}}");
        addUser("dave", "root");
        open("dave", "access");
        clickInRow("#users", "dave", "Roles");
        browser.click("dialog .choice", "root");
        browser.click("dialog .choice", "viewer");
        browser.sees("dialog", "You cannot grant it to yourself again");
        confirm("Save");
        assertEquals("[\"viewer\"]", rolesOf("dave"));
        for (var page : List.of("Access", "Maintenance")) {
            browser.click("nav a", page);
            browser.sees("main", page, "You need the role root");
            browser.seesNo("main button:enabled");
        }
        browser.click("nav a", "Keys");
        browser.sees(".login", "permissions have changed");
        browser.type(".login [name=password]", "secret" + Keys.ENTER);
        browser.seesNo(".login");
    }

    @Test
    void rootExists_authenticationStaysEnabledOnlyWithItsPassword() {
        disableAuthentication();
        browser.click("button", "Enable authentication");
        typePasswords("wrong", "wrong");
        browser.click("dialog footer button", "Enable");
        browser.sees("dialog [role=alert]", "disabled again", "authentication failed");
        checkLayout("enable-authentication");
        assertFalse(call("auth/status", "{}").has("enabled"));
        assertFails("not found", "auth/user/get", "{'name':'root-fallback'}");
        confirmEnabling();
    }

    @Test
    void enablingFails_temporaryUserIsDeleted() {
        disableAuthentication();
        failToEnable("auth/enable");
        browser.sees("dialog [role=alert]", "does not respond");
        assertFails("not found", "auth/user/get", "{'name':'root-fallback'}");
        confirmEnabling();
    }

    @Test
    void temporaryUserRemains_pagesWarnUntilItIsDeleted() {
        disableAuthentication();
        failToEnable("auth/user/delete");
        browser.sees(".login");
        token = tokenOf("root", "secret");
        browser.open("about:blank");
        open("root", "keys");
        browser.click("#fallback a", "Open Access");
        browser.sees("#users");
        checkLayout("remaining-fallback");
        clickInRow("#users", "root-fallback", "Delete");
        confirm("Delete");
        browser.seesNo("#fallback");
    }

    /** The next request to the path does not reach the member. */
    private static void failToEnable(String path) {
        browser.script("""
                const [path, original] = [arguments[0], fetch];
                window.fetch = async (url, options) => {
                  if (!url.endsWith(path)) return original(url, options);
                  window.fetch = original;
                  throw new TypeError();
                };""", path);
        browser.click("button", "Enable authentication");
        browser.sees("dialog", "certificate with a common name", "issues no tokens");
        typePasswords("secret", "secret");
        browser.click("dialog footer button", "Enable");
    }

    @Test
    void rootIsMissing_enablingAuthenticationCreatesIt() {
        disableAuthentication();
        clickInRow("#users", "root", "Delete");
        confirm("Delete");
        browser.sees("#users", "No users");
        browser.click("button", "Enable authentication");
        browser.sees("dialog", "root is created");
        confirmEnabling();
    }

    private static void disableAuthentication() {
        open("root", "access");
        browser.click("button", "Disable authentication");
        confirm("Disable");
        browser.sees("main", "Authentication is disabled");
        assertFalse(call("auth/status", "{}").has("enabled"));
    }

    private static void confirmEnabling() {
        typePasswords("secret", "secret");
        confirm("Enable");
        browser.sees("nav", "Log out root");
        token = tokenOf("root", "secret");
        assertTrue(call("auth/status", "{}").has("enabled"));
        assertFails("not found", "auth/user/get", "{'name':'root-fallback'}");
    }

    @Test
    void compactionByRevisionAndAge_asksAndDiscardsOnlyOlderHistory() {
        put(1);
        long kept = put(1);
        long newest = put(1);
        var read = "{'key':'aw==','revision':%s}";
        open("root", "maintenance");
        browser.type("#compaction input", "1" + Keys.ENTER);
        browser.sees("#compaction .notice", "the oldest time that can be read");
        browser.send("#compaction select", "Oldest");
        browser.type("#compaction input", Long.toString(kept) + Keys.ENTER);
        browser.sees("dialog", "revision " + kept, "History and undo before this revision are lost");
        call("kv/range", read, kept - 1);
        confirm("Compact");
        assertFails("compacted", "kv/range", read, kept - 1);
        call("kv/range", read, kept);

        browser.send("#compaction select", "Minutes");
        browser.type("#compaction input", "0" + Keys.ENTER);
        browser.sees("dialog h2", "revision " + newest);
        confirm("Compact");
        assertFails("compacted", "kv/range", read, kept);
    }

    @Test
    void snapshot_isSavedOnlyIfCompleteAndCanBeRestored() {
        for (int i = 0; i < 4; i++) put(1_000_000);
        open("root", "maintenance");
        Map.of("close", "incomplete", "error", "does not respond").forEach((ending, reason) -> {
            browser.script(CUT_SNAPSHOT, ending);
            browser.click("button", "Download");
            browser.sees("#snapshot", "No file was saved", reason);
        });
        browser.script(CUT_SNAPSHOT, "stall");
        browser.click("button", "Download");
        browser.sees("#snapshot", "MB of");
        browser.click("button", "Cancel");

        browser.click("button", "Download");
        browser.sees("#snapshot", "Received all");
        var file = downloads
                .resolve(browser.texts("#snapshot .notice .mono").getFirst())
                .toFile();
        Await.until("the file is saved", TIMEOUT, () -> file.length() > 0);
        assertEquals(List.of(file), List.of(downloads.toFile().listFiles((dir, name) -> name.endsWith(".db"))));
        var restore = List.of("../bin/actdutl", "snapshot", "restore", file.toString(), "--data-dir", file + ".data");
        var result = ExternalCommand.run(restore, Map.of(), "");
        assertEquals(0, result.exitCode(), result.all());
    }

    @Test
    void leader_isMovedByTheLeaderAndByAFollower() {
        var self = call("maintenance/status", "{}").at("/header/member_id").asText();
        call("actd/transfer-leadership", "{'target_id':'%s'}", self);
        open("root", "maintenance");
        browser.click("button", "Move to m2");
        confirm("Move");
        browser.sees("#leadership header", "m2", "Leader");
        assertFails("not leader", "maintenance/transfer-leadership", "{'targetID':'%s'}", self); // spec MT-12
        assertFails("bad leader transferee", "actd/transfer-leadership", "{'target_id':'1'}");

        browser.click("button", "Move to m1");
        confirm("Move");
        browser.sees("#leadership header", "m1", "Leader");
    }

    @Test
    void spaceAlarm_isDisarmedAfterDefragmenting() {
        var self = call("maintenance/status", "{}").at("/header/member_id").asText();
        open("root", "maintenance");
        call("maintenance/alarm", "{'action':'ACTIVATE','alarm':'NOSPACE','memberID':'%s'}", self);
        browser.sees("#alarms", "NOSPACE m1");
        browser.click("button", "Defragment");
        browser.sees("#defragmentation", "Defragmented m1");
        checkLayout("maintenance");
        browser.click("button", "Disarm");
        confirm("Disarm");
        assertFalse(call("maintenance/alarm", "{}").has("alarms"));
    }

    private static void open(String user, String page) {
        browser.open(url + "/ui/icon.svg");
        browser.script("sessionStorage.clear()");
        browser.open(url + "/ui/#/" + page);
        browser.type(".login [name=user]", user);
        browser.type(".login [name=password]", "secret" + Keys.ENTER);
        browser.sees("nav", "Log out " + user);
    }

    private static void checkLayout(String name) {
        ConsoleTestBase.screenshots(browser, name);
        ConsoleTestBase.assertFitsPhone(browser);
    }

    private static void clickInRow(String list, String name, String button) {
        browser.type(list + " input", name);
        browser.sees(list + " tbody tr:only-child", name);
        browser.click(list + " tbody button", button);
    }

    private static void typePasswords(String password, String repeated) {
        browser.type("dialog [name=password]", password);
        browser.type("dialog [name=repeated]", repeated);
    }

    private static void addPermission(String kind, String key) {
        var row = ".grant:nth-of-type(%d)".formatted(browser.texts(".grant").size() + 1);
        browser.click("dialog button", "Add permission");
        browser.send(row + " [name=kind]", kind);
        browser.type(row + " [name=key]", key);
    }

    private static void confirm(String action) {
        browser.click("dialog footer button", action);
        browser.seesNo("dialog");
    }

    private static void addUser(String name, String role) {
        call("auth/user/add", "{'name':'%s','password':'secret'}", name);
        call("auth/user/grant", "{'user':'%s','role':'%s'}", name, role);
    }

    private static String tokenOf(String name, String password) {
        var response = post("", "auth/authenticate", "{'name':'%s','password':'%s'}", name, password);
        return response.path("token").asText();
    }

    private static String rolesOf(String user) {
        return call("auth/user/get", "{'name':'%s'}", user).path("roles").toString();
    }

    private static List<String> permissionsOf(String role) {
        var all = new ArrayList<String>();
        for (var each : call("auth/role/get", "{'role':'%s'}", role).path("perm"))
            all.add(each.path("permType").asText("READ") + " " + bytes(each, "key") + ".." + bytes(each, "range_end"));
        return all;
    }

    private static String bytes(JsonNode message, String field) {
        return new String(Base64.getDecoder().decode(message.path(field).asText()), ISO_8859_1);
    }

    /** Writes a value with all byte values in turn, and returns the revision. */
    private static long put(int valueBytes) {
        var value = new byte[valueBytes];
        for (int i = 0; i < valueBytes; i++) value[i] = (byte) i;
        var response = call(
                "kv/put", "{'key':'aw==','value':'%s'}", Base64.getEncoder().encodeToString(value));
        return response.at("/header/revision").asLong();
    }

    private static void assertFails(String message, String path, String json, Object... values) {
        var response = post(token, path, json, values);
        assertTrue(response.path("message").asText().contains(message), response.toString());
    }

    /** Calls the gateway as root. The request has single quotes, and a {@code %s} for each value. */
    private static JsonNode call(String path, String json, Object... values) {
        var response = post(token, path, json, values);
        assertFalse(response.has("code"), response.toString());
        return response;
    }

    private static JsonNode post(String bearer, String path, String json, Object... values) {
        var body = json.replace('\'', '"').formatted(values);
        var request =
                HttpRequest.newBuilder(URI.create(url + "/v3/" + path)).POST(HttpRequest.BodyPublishers.ofString(body));
        if (!bearer.isEmpty()) request.header("Authorization", bearer);
        try {
            return JSON.readTree(HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString())
                    .body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
