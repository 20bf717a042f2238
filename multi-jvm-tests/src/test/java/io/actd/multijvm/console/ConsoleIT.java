package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Browser;
import io.actd.multijvm.server.ServerProcess;
import java.io.FileFilter;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.openqa.selenium.Keys;

/** Visits each page of the console, also with few permissions, with hostile values and while members fail. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class ConsoleIT extends ConsoleTestBase {
    private static final String MARKUP = "<img src=x onerror=alert(1)><script>alert(2)</script>";

    @Test
    void overview_showsHealthMembersAndCharts() throws Exception {
        open("overview");
        browser.sees("#health", " leads, 3 of 3", "1 member may still fail");
        Await.until("the page names the leader", Browser.TIMEOUT, () -> browser.texts("#health")
                .getFirst()
                .contains(name(leader()) + " leads"));
        browser.sees("#members tr", name(follower), "this one", "Reachable");
        put("overview", "");
        browser.sees(".chart:has(canvas)", "Heap in use", " MB");
        browser.sees(".legend", "m1", "m2", "m3");
        browser.sees("#events tr", "became the leader of term");

        var id = call("maintenance/status", "{}").at("/header/member_id").asText();
        call("maintenance/alarm", "{'action':'ACTIVATE','alarm':'NOSPACE','memberID':'" + id + "'}");
        try {
            browser.sees(".finding", "NOSPACE is active for " + name(follower), "actdctl alarm disarm");
            browser.click("#events button", "Alarms");
            browser.sees("#events tr", "NOSPACE was raised", "requested by a client");
        } finally {
            call("maintenance/alarm", "{'action':'DEACTIVATE','alarm':'NOSPACE','memberID':'" + id + "'}");
        }
    }

    @Test
    void largeFolder_isPagedAndSearchedWithTheKeyboard() throws Exception {
        var puts = IntStream.range(100, 220)
                .mapToObj(i -> "{'request_put':{'key':'" + base64("many/k" + i) + "'}}")
                .collect(Collectors.joining(","));
        call("kv/txn", "{'success':[" + puts + "]}");
        open("keys?prefix=many/");
        browser.sees(".tree", "many/ 120", "k199 Show more");
        browser.click("[role=treeitem]", "Show more");
        browser.click("[role=treeitem]", "k219");
        browser.press(Keys.ARROW_UP, Keys.ENTER);
        browser.sees("#detail", "many/k218", "The value is empty");

        browser.press("/", "Y/K21", Keys.ENTER);
        browser.sees("#detail table", "many/k210", "many/k219");
        assertEquals(10, browser.texts("#detail tr").size());
    }

    @Test
    void values_areShownByTypeAndLive() throws Exception {
        put("types/json", "{\"id\":12345678901234567890}");
        put("types/\u00ff", "\0\1\376");
        open("keys?key=types/json");
        browser.sees(".value", "{ \"id\": 12345678901234567890 }");
        put("types/json", "changed");
        browser.sees(".value", "changed");
        browser.click("[role=treeitem]", "\\xff");
        browser.sees(".value", "00 01 fe");
    }

    @Test
    void keyChangedDuringAnEdit_isOverwrittenOnlyOnRequest() throws Exception {
        call("lease/grant", "{'ID':1,'TTL':600}");
        put("edit/a", "first", 1);
        open("keys?key=edit/a");
        browser.click("button", "Edit");
        typeValue("mine");
        put("edit/a", "theirs", 1);
        browser.click("button", "Save");
        browser.sees(".editor", "Not saved", "theirs");
        assertEquals("theirs", get("edit/a"));

        browser.click("button", "Keep my version");
        browser.seesNo(".editor .diff");
        browser.click("button", "Save");
        browser.sees("#detail:has(.value)", "mine", "Lease 1");
        call("lease/revoke", "{'ID':1}");
    }

    @Test
    void exportedFolder_isRestoredByImportAfterADelete() throws Exception {
        put("move/a", "\0\u00ff");
        open("keys?prefix=move/");
        browser.click("button", "New key");
        browser.type("dialog [name=key]", "move/b");
        browser.click("dialog button", "Create");
        browser.click(".breadcrumbs a", "move/");
        browser.sees("#detail", "2 keys");
        browser.click("button", "Export");
        FileFilter isExport = file -> file.getName().matches("actd-\\d+\\.json") && file.length() > 0;
        Await.until("the download", Browser.TIMEOUT, () -> files.toFile().listFiles(isExport).length > 0);
        var export = files.toFile().listFiles(isExport)[0];

        browser.click("button", "Delete");
        browser.sees("dialog[open]");
        browser.press(Keys.ESCAPE);
        browser.seesNo("dialog");
        assertEquals("\0\u00ff", get("move/a"));
        browser.click("button", "Delete");
        browser.click("dialog button", "Delete 2 keys");
        browser.sees("#detail", "No keys here");

        browser.click("button", "Import");
        browser.send(
                "dialog input",
                Files.writeString(files.resolve("bad.json"), "[]").toString());
        browser.sees("dialog", "not an export");
        browser.send("dialog input", export.toString());
        browser.click("dialog button", "Import 2 keys");
        browser.sees("#detail", "2 keys");
        assertEquals("\0\u00ff", get("move/a"));
    }

    @Test
    void usage_showsSizesHotKeysAndQuotas() throws Exception {
        put("fill/big/a", "x".repeat(4990));
        open("keys"); // logs in first, because a key is hot for only a minute
        put("fill/a", "x");
        open("usage?prefix=fill/");
        browser.sees("#prefixes tbody tr:first-child", "fill/big/", "5 kB");
        browser.sees("#hot-keys", "fill/a");
        browser.click("#prefixes a", "fill/big/");
        browser.sees("#prefixes", "fill/big/a");
        browser.click("button", "Set quota");
        browser.type("dialog [name=keys]", "4" + Keys.ENTER);
        browser.sees("#quotas tr", "fill/big/", "1 of 4", "25%");
        assertFitsPhone();
    }

    @Test
    void history_showsDiffsAndUndoesAfterAPreview() throws Exception {
        put("past/mode", "safe");
        put("past/limit", "50");
        put("past/limit", "5000");
        call("kv/deleterange", "{'key':'%s'}", "past/mode");
        var minute = Instant.now().truncatedTo(ChronoUnit.MINUTES);
        open("history?prefix=past/&from=" + minute.plusSeconds(3600));
        browser.sees(".empty", "No changes");
        open("history?prefix=past/&from=" + minute.minusSeconds(600) + "&to=" + minute);
        browser.sees(".timeline li", "Deleted past/mode", "safe");
        browser.sees(".timeline li:nth-child(2) ins", "5000");

        browser.click(".timeline li:nth-child(2) button", "Undo all since");
        browser.sees("dialog", "1 to create, 1 to update, 0 to delete");
        put("past/limit", "7");
        browser.click("dialog button", "Change 2 keys");
        browser.sees("dialog", "has changed since the preview");
        browser.click("dialog button", "Cancel");

        open("history?prefix=past/");
        browser.sees(".timeline li:nth-child(3) ins", "5000");
        browser.click(".timeline li:nth-child(3) button", "Undo all since");
        browser.click("dialog button", "Change 2 keys");
        browser.seesNo("dialog");
        assertEquals(List.of("50", "safe"), List.of(get("past/limit"), get("past/mode")));
    }

    @Test
    void revokedHolder_passesTheLockToItsWaiter() throws Exception {
        // A JavaScript number cannot tell these IDs apart.
        for (long lease : new long[] {0x7000000000000001L, 0x7000000000000002L}) {
            call("lease/grant", "{'ID':'" + lease + "','TTL':600}");
            put("locks/job/" + Long.toHexString(lease), "", lease);
        }
        open("leases");
        browser.sees("#locks tr", "locks/job", "lease 7000000000000001", " min ", " 1 Revoke");
        browser.click("#locks tr:has([href$='locks/job/7000000000000001']) button", "Revoke");
        browser.click("dialog button", "Revoke lease");
        browser.sees("#locks tr", "locks/job", "lease 7000000000000002", " 0 Revoke");
        call("lease/revoke", "{'ID':'" + 0x7000000000000002L + "'}");
    }

    @Test
    void access_showsWhoMayUseAKey() {
        open("access");
        browser.sees("#users", "alice alice Read team/*", "root root Read and write all keys");
        browser.type("[type=search]", "other");
        browser.seesNo("#users tbody tr:nth-child(2)");
        browser.sees("#users tbody tr", "root");
    }

    @Test
    void userWithOnePrefix_startsThereAndCannotWrite() throws Exception {
        put("team/a", "ours");
        put("secret", "theirs");
        open("alice", "keys");
        browser.click("[role=treeitem]", "a");
        browser.sees(".value", "ours");
        browser.click("button", "Delete");
        browser.click("dialog button", "Delete key");
        browser.sees("dialog", "permission denied");
        assertFalse(browser.texts(".tree").getFirst().contains("secret"));
        for (var page : List.of("usage", "history")) {
            open("alice", page);
            browser.sees("main", "Your prefixes", "team/a");
        }
        open("alice", "access");
        browser.sees("#roles", "team/*");
        open("alice", "keys?key=secret");
        browser.sees("#detail", "Permission denied");
    }

    @Test
    void markupInKeysAndValues_isShownAsText() throws Exception {
        call("lease/grant", "{'ID':2,'TTL':600}");
        put("xss/" + MARKUP, MARKUP, 2);
        put("/services/xss/a", "{\"Addr\":\"" + MARKUP + "\"}");
        for (var page :
                List.of("keys?prefix=xss/", "keys?search=onerror", "history?prefix=xss/", "leases", "services")) {
            open(page);
            browser.sees("main", MARKUP);
            browser.seesNo("main img, main script");
        }
        open("keys?prefix=xss/");
        browser.click("#detail a", "<img");
        browser.sees(".value", MARKUP);
        browser.seesNo("main img, main script");
        call("lease/revoke", "{'ID':2}");
    }

    @Test
    void injectedHtmlOrRequestToAnotherHost_isBlocked() {
        open("overview");
        var inject = "try { document.createElement('p').innerHTML = '<b>' } catch (e) { return e.name }";
        assertEquals("TypeError", browser.script(inject));
        var request = "return fetch(arguments[0], {mode: 'no-cors'}).then(() => 'sent', () => 'blocked')";
        assertEquals("blocked", browser.script(request, "http://" + follower.endpoint() + "/version"));
        assertTrue(browser.errors().toString().contains("connect-src"));
    }

    @Test
    void disabledConsole_isNeitherServedNorLogged() throws Exception {
        var member = servers.start("--enable-console=false");
        browser.open("http://" + member.endpoint() + "/ui/");
        browser.sees("body", "404 page not found");
        assertFalse(Files.readString(member.logFile()).contains("/ui/"));
        member.close();
    }

    /** Runs last, because it destroys the cluster. */
    @Test
    @Order(Integer.MAX_VALUE)
    void membersKilledOneByOne_areReportedWhileKeysStayReadable() throws Exception {
        put("failover", "before");
        open("overview");
        browser.sees("#health", " leads, 3 of 3");
        var leader = leader();
        var other = members.stream()
                .filter(member -> member != leader && member != follower)
                .findFirst()
                .orElseThrow();
        var victim = leader == follower ? other : leader;
        victim.kill9();
        browser.sees("#health", "Degraded", "2 of 3", "no member may fail");
        browser.sees("#members tr", name(victim), "Follower", "Unreachable");
        leader();
        open("keys?key=failover");
        browser.click("button", "Edit");
        typeValue("after");
        browser.pressWithControl(Keys.ENTER, "");
        browser.sees(".value", "after");

        members.stream()
                .filter(member -> member != follower && member.isAlive())
                .forEach(ServerProcess::kill9);
        browser.sees("#banner", "no leader");
        open("overview");
        browser.sees("#health", "No quorum: 1 of 3");
        open("history?key=failover");
        browser.sees(".timeline del", "before");
        browser.click(".timeline a", "failover");
        browser.sees(".split", "failover", "after");

        follower.kill9();
        browser.sees("#banner", "does not respond", "Open " + name(victim));
    }
}
