package io.actd.multijvm.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.actd.multijvm.SecureCluster;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.openqa.selenium.Keys;

/**
 * One journey through each page about the cluster, on three members with TLS and authentication. The users are root and
 * alice, who may read {@code team/}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class ConsoleAdministrationIT extends ConsoleTestBase {
    /** Withholds the last line of the next snapshot, as a proxy might. */
    private static final String CUT_SNAPSHOT = """
            const original = fetch;
            window.fetch = async (url, options) => {
              if (!url.endsWith('/snapshot')) return original(url, options);
              window.fetch = original;
              const text = (await (await original(url, options)).text()).trimEnd();
              return new Response(text.slice(0, text.lastIndexOf('\\n') + 1));
            };""";

    private static Members<ServerProcess> cluster;
    private static String console;

    @BeforeAll
    static void startCluster() throws IOException {
        var key = Files.writeString(servers.newDirectory().resolve("key"), "k".repeat(64));
        var secure = new SecureCluster(servers, servers.newDirectory());
        cluster = secure.start(
                "--client-cert-auth=false",
                "--trusted-ca-file=",
                "--bcrypt-cost=4",
                "--election-timeout=5000",
                "--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + key);
        member = cluster.follower();
        console = secure.endpoints().get(cluster.members().indexOf(member)) + "/ui/";
        for (var name : List.of("root", "alice")) {
            call("auth/user/add", "{'name':'%s','password':'secret'}".formatted(name));
            call("auth/role/add", "{'name':'%s'}".formatted(name));
            call("auth/user/grant", "{'user':'%s','role':'%s'}".formatted(name, name));
        }
        call("auth/role/grant", "{'name':'alice','perm':{'key':'%s','range_end':'%s'}}", "team/", "team0");
        call("auth/enable", "{}");
        token = tokenOf("root", "secret");
    }

    @Test
    void clients_showRootItsOwnRequests() {
        open("root", "clients");

        browser.sees("#busiest tr", "user:root");
        checkLayout("clients");
        var other = cluster.members().stream()
                .filter(each -> each != member)
                .findAny()
                .orElseThrow();
        browser.click("#client-members button", other.name());
        browser.sees("#busiest", "clients of " + other.name());
    }

    @Test
    void userWithOnePrefix_startsThereAndCanChangeNothing() {
        put("team/a", "ours");
        put("secret", "theirs");

        open("alice", "keys");
        browser.click("[role=treeitem]", "a");
        browser.sees(".value", "ours");
        browser.click("button", "Delete");
        browser.click("dialog button", "Delete key");
        browser.sees("dialog", "permission denied");
        confirm("Cancel");
        assertFalse(browser.texts(".tree").getFirst().contains("secret"));

        for (var page : List.of("Usage", "History")) {
            browser.click("nav a", page);
            browser.sees("main", page, "Your prefixes", "team/a");
        }
        browser.click("nav a", "Clients");
        browser.sees("main", "Permission denied");
        browser.click("nav a", "Maintenance");
        browser.sees("main", "You need the role root");
        browser.seesNo("main button:enabled");
    }

    @Test
    void userWithARight_seesItAndMayDoOnlyThatJob() {
        call("auth/user/add", "{'name':'janitor','password':'secret'}");
        call("auth/user/grant", "{'user':'janitor','role':'actd:defrag'}");

        open("janitor", "access");
        browser.sees("#roles tr", "actd:defrag", "Right defrag");
        browser.click("nav a", "Maintenance");
        browser.click("button", "Defragment");
        browser.sees("#defragmentation", "Defragmented");
        assertEquals(List.of("Defragment"), browser.texts("main button:enabled"));

        call("auth/user/delete", "{'name':'janitor'}");
        call("auth/role/delete", "{'role':'actd:defrag'}");
    }

    @Test
    void pekko_showsOnlyTheApplicationsThatTheUserMayRead() throws IOException {
        putPekkoApplication("team/");
        putPekkoApplication("other/");

        open("alice", "pekko");
        browser.sees("#entities tr", "Cart|42 34");
        assertEquals(List.of("team/apps/shop-"), browser.texts("#applications a"));
        browser.click("#entities a", "Cart|42");
        browser.sees("#entity-events", "checked out");
        browser.open(console + "#/pekko?prefix=other/apps/shop-&id=Cart|42");
        browser.sees("main", "do not allow you to read this entity's durable state, snapshots, and events");
        browser.seesNo(".stored");
    }

    @Test
    void access_managesUsersRolesAndAuthentication() {
        open("root", "access");
        browser.sees("#users", "alice alice Read team/*", "root root Read and write all keys");

        manageUserWithMarkupInItsName();
        manageRole();
        disableAndEnableAuthentication();
    }

    private static void manageUserWithMarkupInItsName() {
        browser.click("button", "New user");
        browser.type("dialog [name=user]", MARKUP);
        browser.click("dialog .choice", "root");
        typePasswords("first", "typo");
        browser.click("dialog button", "Create");
        browser.sees("dialog", "The passwords differ");
        checkLayout("new-user");
        typePasswords("first", "first");
        confirm("Create");
        assertEquals(
                "[\"root\"]",
                call("auth/user/get", "{'name':'" + MARKUP + "'}").path("roles").toString());

        clickInRow("#users", "<img", "Password");
        browser.seesNo("main img, main script, dialog img");
        typePasswords("second", "second");
        confirm("Change password");
        assertFalse(tokenOf(MARKUP, "second").isEmpty());

        clickInRow("#users", "<img", "Delete");
        confirm("Delete");
        assertFails("not found", "auth/user/get", "{'name':'" + MARKUP + "'}");
    }

    private static void manageRole() {
        browser.click("button", "New role");
        browser.type("dialog [name=role]", "__proto__");
        browser.type(".grant [name=key]", "a/");
        addPermission("Key", "b\\xff");
        addPermission("Range", "c");
        browser.type(".grant [name=end]", "x");
        checkLayout("new-role");
        confirm("Create");
        assertEquals(List.of("READ a/..a0", "READ b\377..", "READ c..x"), permissionsOf("__proto__"));

        clickInRow("#roles", "__proto__", "Permissions");
        browser.click(".grant button", "Remove");
        browser.send(".grant [name=type]", "Write");
        confirm("Save");
        assertEquals(List.of("WRITE b\377..", "READ c..x"), permissionsOf("__proto__"));
        checkLayout("access");
    }

    /**
     * The console enables authentication with a temporary user, with which it can undo the change if root cannot log
     * in.
     */
    private static void disableAndEnableAuthentication() {
        browser.click("button", "Disable authentication");
        confirm("Disable");
        browser.sees("main", "Authentication is disabled");

        browser.click("button", "Enable authentication");
        typePasswords("wrong", "wrong");
        browser.click("dialog footer button", "Enable");
        browser.sees("dialog [role=alert]", "disabled again", "authentication failed");
        assertFalse(call("auth/status", "{}").has("enabled"));
        assertFails("not found", "auth/user/get", "{'name':'root-fallback'}");

        typePasswords("secret", "secret");
        confirm("Enable");
        browser.sees("nav", "Log out root");
        token = tokenOf("root", "secret");
        assertTrue(call("auth/status", "{}").has("enabled"));
        assertFails("not found", "auth/user/get", "{'name':'root-fallback'}");
    }

    @Test
    void maintenance_compactsSavesASnapshotDisarmsAndMovesTheLeader() {
        open("root", "maintenance");

        compact();
        saveSnapshot();

        var id = call("maintenance/status", "{}").at("/header/member_id").asText();
        call("maintenance/alarm", "{'action':'ACTIVATE','alarm':'NOSPACE','memberID':'" + id + "'}");
        browser.sees("#alarms", "NOSPACE " + member.name());
        browser.click("button", "Defragment");
        browser.sees("#defragmentation", "Defragmented " + member.name());
        checkLayout("maintenance");
        browser.click("button", "Disarm");
        confirm("Disarm");
        assertFalse(call("maintenance/alarm", "{}").has("alarms"));

        var leader = call("maintenance/status", "{}").path("leader");
        browser.click("button", "Move to");
        confirm("Move");
        Await.until(
                "another member leads",
                () -> !call("maintenance/status", "{}").path("leader").equals(leader));
    }

    private static void compact() {
        put("k", "discarded");
        long kept = call("kv/put", "{'key':'%s'}", "k").at("/header/revision").asLong();
        var read = "{'key':'aw==','revision':%d}";

        browser.send("#compaction select", "Oldest");
        browser.type("#compaction input", Long.toString(kept) + Keys.ENTER);
        browser.sees("dialog", "revision " + kept, "History and undo before this revision are lost");
        call("kv/range", read.formatted(kept - 1));
        confirm("Compact");

        assertFails("compacted", "kv/range", read.formatted(kept - 1));
        call("kv/range", read.formatted(kept));
    }

    private static void saveSnapshot() {
        for (int i = 0; i < 4; i++) put("large", "\0\377".repeat(500_000));

        browser.script(CUT_SNAPSHOT);
        browser.click("button", "Download");
        browser.sees("#snapshot", "No file was saved", "incomplete");
        browser.click("button", "Download");
        browser.sees("#snapshot", "Received all");

        var file = downloads
                .resolve(browser.texts("#snapshot .notice .mono").getFirst())
                .toFile();
        Await.until("the file is saved", () -> file.length() > 0);
        assertEquals(List.of(file), List.of(downloads.toFile().listFiles((dir, name) -> name.endsWith(".db"))));
        var restore = List.of("../bin/actdutl", "snapshot", "restore", file.toString(), "--data-dir", file + ".data");
        var result = ExternalCommand.run(restore, Map.of(), "");
        assertEquals(0, result.exitCode(), result.all());
    }

    /** Runs last, because it destroys the cluster. */
    @Test
    @Order(Integer.MAX_VALUE)
    void overview_reportsMembersThatFailOneByOne() {
        var leaderId = call("maintenance/status", "{}").path("leader");
        var leader = call("cluster/member/list", "{}")
                .path("members")
                .valueStream()
                .filter(each -> each.path("ID").equals(leaderId))
                .findAny()
                .orElseThrow()
                .path("name")
                .asText();
        // A follower fails first.
        var others = cluster.members().stream()
                .filter(each -> each != member)
                .sorted(Comparator.comparing(each -> each.name().equals(leader)))
                .toList();
        put("failover", "readable");

        open("root", "overview");
        browser.sees("#health", " leads, 3 of 3", "1 member may still fail");
        browser.sees("#members tr", member.name(), "this one", "Reachable");
        browser.sees(".chart:has(canvas)", "Heap in use", " MB", "m1", "m2", "m3");
        browser.sees("#events tr", "became the leader of term");
        checkLayout("overview");

        others.getFirst().kill9();
        browser.sees("#health", "Degraded", "2 of 3", "no member may fail");
        browser.sees("#members tr", others.getFirst().name(), "Unreachable");
        browser.sees("#events tr", others.getFirst().name() + " became unreachable");

        others.getLast().kill9();
        browser.sees("#health", "No quorum: 1 of 3");
        browser.open(console + "#/keys?key=failover");
        browser.sees("#banner", "no leader");
        browser.sees(".value", "readable");

        member.terminate();
        browser.sees("#banner", "does not respond", "Open " + others.getFirst().name());
    }

    /** Logs in, and shows the page. */
    private static void open(String user, String page) {
        browser.open(console + "icon.svg");
        browser.script("sessionStorage.clear()");
        browser.open(console + "#/" + page);
        browser.type(".login [name=user]", user);
        browser.type(".login [name=password]", "secret" + Keys.ENTER);
        browser.sees("nav", "Log out " + user);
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

    private static String tokenOf(String name, String password) {
        return post("auth/authenticate", "{'name':'%s','password':'%s'}".formatted(name, password))
                .path("token")
                .asText();
    }

    private static List<String> permissionsOf(String role) {
        var all = new ArrayList<String>();
        for (var each : call("auth/role/get", "{'role':'" + role + "'}").path("perm")) {
            all.add(each.path("permType").asText("READ") + " " + bytes(each, "key") + ".." + bytes(each, "range_end"));
        }
        return all;
    }

    private static String bytes(JsonNode message, String field) {
        return new String(Base64.getDecoder().decode(message.path(field).asText()), ISO_8859_1);
    }
}
