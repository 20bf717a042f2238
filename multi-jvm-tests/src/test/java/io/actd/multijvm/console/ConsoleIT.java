package io.actd.multijvm.console;

import static io.actd.testkit.StoredObjects.deployment;
import static io.actd.testkit.StoredObjects.secret;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.Members;
import io.actd.testkit.InstanceValues;
import java.io.FileFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

/** One journey through each page about the data, on one member with managed membership and without authentication. */
@Tag("slow")
class ConsoleIT extends ConsoleTestBase {
    /** As long as the names in a Kubernetes cluster, which must fit on a phone. */
    private static final String LONG_NAME = "payments-reconciliation-worker-7d9f8b6c5d-x2x9q";

    @BeforeAll
    static void startMember() throws IOException {
        var secret = Files.writeString(servers.newDirectory().resolve("secret"), "s".repeat(36));
        member = Members.start(servers, 1, "--voters=3", "--peer-secret-file=" + secret, "--zone=zone-m1")
                .member(0);
    }

    @Test
    void startPage_needsNoLoginAndShowsTheManagedMembership() {
        member.log().await("http://" + member.endpoint() + "/ui/", Await.TIMEOUT);

        browser.open("http://" + member.endpoint());

        browser.sees("#health", "m1 leads, 1 of 1", "no voter may fail");
        browser.sees("#members tr", "m1 this one", "zone-m1");
        browser.sees("#events tr", "configure", "voters=3");
        call(
                "actd/membership/set",
                "{'settings':{'voter_grace_millis':600000,'replica_grace_millis':3600000,'paused':true}}");
        browser.sees("#membership-settings", "silent voter after 10 min");
        browser.sees("#paused", "actdctl cluster resume");
        var background = "return getComputedStyle(document.body).backgroundColor";
        var light = browser.script(background);
        browser.click("button", "Theme");
        assertNotEquals(light, browser.script(background));
    }

    @Test
    void keys_areBrowsedEditedExportedAndImported() {
        browseLargeFolder();
        editKeyThatChangesMeanwhile();
        exportDeleteAndImportFolder();
    }

    private static void browseLargeFolder() {
        var values = new TreeMap<String, String>();
        for (int i = 100; i < 220; i++) values.put("many/k" + i, "value " + i);
        putAll(values);

        open("keys?prefix=many/");
        browser.sees(".tree", "many/ 120", "k199 Show more");
        browser.click("#detail button", "Next");
        browser.sees(".key-list tbody tr:first-child", "k150 value 150 9 B");
        browser.click("[role=treeitem]", "Show more");
        browser.click("[role=treeitem]", "k219");
        browser.press(Keys.ARROW_UP, Keys.ENTER);
        browser.sees("#detail", "many/k218", "value 218");
        put("many/k218", "\0\1\376");
        browser.sees(".value", "00 01 fe");
        browser.press("/", "Y/K21", Keys.ENTER);
        browser.sees("#detail table", "many/k210", "many/k219");
    }

    private static void editKeyThatChangesMeanwhile() {
        var key = "edit/" + LONG_NAME;
        call("lease/grant", "{'ID':1,'TTL':3600}");
        put(key, "{\"id\":12345678901234567890}", 1);

        open("keys?key=" + key);
        browser.sees(".value", "{ \"id\": 12345678901234567890 }");
        browser.click("button", "Edit");
        browser.sees(".cm-property", "id");
        checkLayout("editor");
        typeValue("mine");
        browser.click("button", "Save");
        browser.sees(".editor .notice", "not valid JSON");
        browser.click("label", "Allow invalid JSON");
        put(key, "theirs", 1);
        browser.click("button", "Save");
        browser.sees(".editor", "Not saved", "theirs");
        assertEquals("theirs", get(key));

        browser.click("button", "Keep my version");
        browser.seesNo(".editor .diff");
        browser.click("button", "Save");
        browser.sees("#detail:has(.value)", "mine", "Lease 1");

        var original = "\357\273\277name:\tcaf\303\251\302\240\r\n\r\n";
        put("edit/bytes", original);
        open("keys?key=edit/bytes");
        browser.sees(".breadcrumbs", "edit/bytes");
        browser.click("button", "Edit");
        browser.sees(".CodeMirror-focused");
        browser.pressWithControl(Keys.END, " ");
        browser.click("button", "Save");
        browser.seesNo(".editor");
        assertEquals(original + " ", get("edit/bytes"));
    }

    private static void exportDeleteAndImportFolder() {
        put("move/a", "\0\377");
        open("keys?prefix=move/");
        browser.click("button", "New key");
        browser.type("dialog [name=key]", "move/b");
        checkLayout("new-key");
        browser.click("dialog button", "Create");
        browser.click(".breadcrumbs a", "move/");
        browser.sees("#detail", "2 keys");
        checkLayout("keys");

        browser.click("button", "Export");
        FileFilter isExport = file -> file.getName().matches("actd-\\d+\\.json") && file.length() > 0;
        var export =
                Await.value("the download", () -> Stream.of(downloads.toFile().listFiles(isExport))
                        .findAny());
        browser.click("button", "Delete");
        browser.click("dialog button", "Delete 2 keys");
        browser.sees("#detail", "No keys here");

        browser.click("button", "Import");
        browser.send("dialog input", export.toString());
        browser.click("dialog button", "Import 2 keys");
        browser.sees("#detail", "2 keys");
        assertEquals("\0\377", get("move/a"));
    }

    @Test
    void unsavedEdit_isLeftOnlyAfterAQuestion() {
        put("unsaved/a", "old");
        open("keys?key=unsaved/a");
        browser.click("button", "Edit");
        typeValue("mine");
        browser.sees(".CodeMirror", "mine");
        var unload = "return dispatchEvent(new Event('beforeunload', {cancelable: true}))";
        assertEquals(false, browser.script(unload));

        var leave = "setTimeout(() => (location.hash = '#/usage'))";
        browser.script(leave);
        assertEquals("Discard your unsaved changes?", browser.answer(false));
        browser.sees(".CodeMirror", "mine");
        assertEquals("#/keys?key=unsaved/a", browser.script("return location.hash"));

        browser.script(leave);
        browser.answer(true);
        browser.sees("h1", "Usage");
        assertEquals(true, browser.script(unload));
    }

    @Test
    void repeatedSearch_showsTheCurrentKeysInAnyCase() {
        put("again/a", "M\303\234NCHEN 1");
        open("keys?search=münchen&values=1");
        browser.sees(".matches tr", "again/a", "MÜNCHEN 1");
        put("again/a", "M\303\234NCHEN 2");
        put("again/m\303\274nchen", "");

        browser.send("[type=search]", Keys.ENTER.toString());

        browser.sees(".matches", "MÜNCHEN 2", "again/münchen");
    }

    /** Holds the responses to the next calls of a method, until the script {@code release()} runs. */
    private static void holdResponses(String path) {
        browser.script("""
                const send = fetch, path = arguments[0];
                const released = new Promise(resolve => (window.release = resolve));
                window.fetch = (url, init) => (url.endsWith(path) ? send(url, init).finally(() => released) : send(url, init));
                """, path);
    }

    private static void chooseImport(List<String> keys, String fields) throws IOException {
        var kvs = keys.stream().map(key -> "{\"key\":\"" + base64(key) + "\"" + fields + "}");
        var text = kvs.collect(Collectors.joining(",\r\n", "{\"kvs\":[", "]}"));
        var file = Files.writeString(servers.newDirectory().resolve("keys.json"), text, UTF_16);
        browser.click("button", "Import");
        browser.send("dialog input", file.toString());
    }

    @Test
    void cancelledRequest_stopsAndSaysWhatItHasDone() throws IOException {
        open("keys?prefix=import/");
        holdResponses("kv/txn");
        chooseImport(IntStream.range(100, 300).mapToObj(i -> "import/" + i).toList(), ",\"value\":\"MQ==\"");
        browser.click("dialog button", "Import 200 keys");
        browser.sees("dialog [role=status]", "Wrote 0 of 200 keys");
        checkLayout("import");
        confirm("Cancel");
        browser.script("release()");
        browser.sees("#notice", "Stopped after 64 of 200 keys, up to import/163");
        assertEquals(List.of("1", ""), List.of(get("import/163"), get("import/164")));

        holdResponses("kv/deleterange");
        browser.click("#detail button", "Delete");
        browser.click("dialog button", "Delete 64 keys");
        confirm("Cancel");
        browser.script("release()");
        browser.sees("#notice", "has taken effect");
    }

    @Test
    void importOfOnlyKeysOrOfAQueue_writesNothing() throws IOException {
        put("kept/a", "value");
        open("keys?prefix=kept/");
        chooseImport(List.of("kept/a"), "");
        browser.sees("dialog", "This file has no values");
        confirm("Cancel");

        // The counter is the first key of the second batch.
        var keys = Stream.concat(
                IntStream.range(100, 163).mapToObj(i -> "kept/a" + i),
                Stream.of("kept/q/items/0000000000000001", "kept/q/last"));
        chooseImport(keys.toList(), ",\"value\":\"MQ==\"");
        browser.click("dialog button", "Import 65 keys");
        browser.sees("dialog [role=alert]", "Nothing was written", "a queue");
        confirm("Cancel");
        assertEquals(List.of("value", ""), List.of(get("kept/a"), get("kept/a100")));

        chooseImport(List.of("kept/builds/last"), ",\"value\":\"MQ==\"");
        confirm("Import 1 key");
        assertEquals("1", get("kept/builds/last"));
    }

    @Test
    void usage_showsSizesHotKeysAndQuotas() {
        put("fill/big/a", "x".repeat(4990));
        put("fill/a", "x");
        open("usage?prefix=fill/");
        browser.sees("#prefixes tbody tr:first-child", "fill/big/", "5 kB");
        browser.sees("#hot-keys", "fill/a");
        browser.click("#prefixes tbody tr:first-child button", "Set quota");
        browser.type("dialog [name=keys]", "4" + Keys.ENTER);
        browser.sees("#quotas tr", "fill/big/", "1 of 4", "25%");
        checkLayout("usage");
        browser.click("#prefixes a", "fill/big/");
        browser.sees("#prefixes", "fill/big/a");

        var prefix = "b\303\274ro/";
        call("actd/quota/set", "{'quota':{'prefix':'%s','max_bytes':1}}", prefix);
        assertFails("prefix \"büro/\" is limited", "kv/put", "{'key':'" + base64(prefix + "a") + "'}");
    }

    @Test
    void history_showsDiffsAndUndoesAfterAPreview() {
        put("past/mode", "safe");
        put("past/limit", "50");
        put("past/limit", "5000");
        call("kv/deleterange", "{'key':'%s'}", "past/mode");

        open("history?prefix=past/&from=" + Instant.now().plusSeconds(3600).truncatedTo(ChronoUnit.MINUTES));
        browser.sees(".empty", "No changes");
        open("history?prefix=past/");
        browser.sees(".timeline li", "Deleted past/mode", "safe");
        browser.sees(".timeline li:nth-child(2) ins", "5000");
        checkLayout("history");

        browser.click(".timeline li:nth-child(2) button", "Undo all since");
        browser.sees("dialog", "1 to create, 1 to update, 0 to delete");
        checkLayout("undo-preview");
        put("past/limit", "concurrent");
        browser.click("dialog button", "Change 2 keys");
        browser.sees("dialog", "has changed since the preview");
        browser.click("dialog button", "Preview again");
        browser.sees("dialog del", "concurrent");
        confirm("Change 2 keys");
        assertEquals(List.of("50", "safe"), List.of(get("past/limit"), get("past/mode")));
    }

    @Test
    void history_leavesOutBusyPrefixesAndPuts() {
        put("noise/config/mode", "safe");
        put("noise/config/limit", "50");
        call("kv/deleterange", "{'key':'%s'}", "noise/config/mode");
        for (int i = 0; i < 40; i++) put("noise/heartbeats/" + LONG_NAME + i % 10, "beat " + i);

        open("history?prefix=noise/");
        browser.sees("#busiest-prefixes a", "noise/heartbeats/* 30 of 30");
        checkLayout("history-busy");
        browser.click("#busiest-prefixes a", "noise/heartbeats/*");
        browser.sees(".timeline li:nth-child(2)", "Created noise/config/limit");
        browser.click("label", "only deletes");
        browser.sees(".timeline li:only-child", "Deleted noise/config/mode");
        assertEquals(
                "#/history?prefix=noise/&deletes=1&exclude=noise/heartbeats/", browser.script("return location.hash"));
        checkLayout("history-filtered");
        browser.click(".timeline button", "Undo all since");
        browser.sees("dialog", "filters of the history do not apply", "1 to create, 0 to update, 10 to delete");
        confirm("Cancel");

        browser.type("[name=omit]", "noise/config/" + Keys.ENTER);
        browser.sees(".empty", "passes the filters");
        browser.click("#excluded a", "noise/config/*");
        browser.sees(".timeline li:only-child", "Deleted noise/config/mode");

        var revision = call("kv/range", "{'key':'AA=='}").at("/header/revision").asText();
        call("kv/compaction", "{'revision':" + revision + "}");
        open("history?prefix=noise/config/");
        browser.sees("#compacted", "is compacted", "--backup");
        checkLayout("history-compacted");
    }

    @Test
    void diff_showsEveryChangedLine() {
        for (var version : List.of("old", "new")) {
            var many = IntStream.range(0, 60).mapToObj(i -> "setting" + i + ": " + version + "\n");
            var same = "unchanged\n".repeat(10_000);
            var longLine = "x".repeat(70_000);
            put("diff/a", many.collect(Collectors.joining()) + same + longLine + " limit=" + version + " " + longLine);
        }

        open("history?key=diff/a");
        browser.sees(".timeline li:first-child ins", "setting59: new");
        browser.sees(".timeline li:first-child ins", "…x", " limit=new ", "x…");
        checkLayout("diff");
        browser.click(".timeline li:last-child button", "Show more");
        browser.sees(".timeline li:last-child ins", "setting59: old");
    }

    @Test
    void pekko_showsNodesLeasesAndDecodedEntities() throws IOException {
        putPekkoApplication("/");
        put("terraform/state/a", "{}");
        var ids = new TreeMap<String, String>();
        for (int i = 100; i < 125; i++) ids.put("/apps/shop-journal-id/Order|" + i, "");
        putAll(ids);
        put("/apps/shop-projection/mail/all", "7000000");
        put("/apps/shop-projection/sales/slices-0000-1023", "7:1:Cart|42");
        put("/apps/shop-projection-status/sales/slices-0000-0511", "RUNNING 0");
        put("/apps/shop-projection-status/sales/slices-0512-1023", "FAILING 42\njava.io.IOException: no connection");

        open("pekko");
        browser.click("#applications a", "/apps/shop-");
        assertEquals(List.of(), browser.texts("#applications [href*=terraform]"));
        browser.sees("#nodes tr", "pekko://shop@127.0.0.1:", " shop ");
        browser.sees("#pekko-leases tr", "shop-singleton-billing shop@127.0.0.1:7355");
        browser.sees("#entities tr", "Cart|42 34");
        browser.sees("#projections tr", "sales slices-0512-1023", "Failing", "no connection", "42 s");
        browser.sees("#projections tr", "mail all No worker reports");
        assertEquals(3, browser.texts("#projections td.number").size());
        checkLayout("pekko");
        browser.click("#entities button", "Next");
        browser.sees("#entities tr", "Order|124");
        browser.type("[type=search]", "BOB" + Keys.ENTER);
        browser.sees("#entities", "No persistence ID matches");
        browser.click("#states a", "Customer|bob");
        browser.sees("#state", "Deleted");
        open("keys?key=/apps/shop-state/Customer|ann");
        browser.click("#detail a", "Decode");
        browser.sees("#state", "Version 1", "Customer", "JSON", "{\"name\": \"Ann\"}");
        browseEvents();
        seeEventInHistory();
    }

    private static void seeEventInHistory() {
        var events = "/apps/shop-journal/Cart|42\0event/";
        var first = call("kv/range", "{'key':'%s','range_end':'%s','limit':1}", events, events + "g");
        var value =
                new String(Base64.getDecoder().decode(first.at("/kvs/0/value").asText()), ISO_8859_1);
        putAll(new TreeMap<>(Map.of(
                "/apps/shop-journal/Cart|7\0event/0000000000000003",
                value,
                "/apps/shop-journal/Cart|7\0highest",
                "0000000000000003")));
        open("history?prefix=/apps/");
        browser.sees(".timeline li:first-child", "Event 3", "Cart|7", "with 1 other key", "ItemAdded");
        checkLayout("history-event");
    }

    private static void browseEvents() {
        open("pekko?prefix=/apps/shop-&id=Cart|42");
        browser.sees("#snapshot", "After event 30", "Basket", "CBOR", "\"total\": 9223372036854775807");
        browser.sees("#entity-events", "Events 10 to 34 of 34", "00 01 fe", "checked out", "<img src=x");
        browser.seesNo("main img");
        browser.sees(".stored", "30 ", "ItemAdded CBOR", "{\"item\": \"socks\", \"quantity\": 30}");
        checkLayout("pekko-entity");
        browser.click(".stored button", "Expand");
        browser.sees(".stored:has(.value)", "JSON, gzip", "twice. \" }");
        browser.click("button", "Older");
        browser.sees("#entity-events", "Events 3 to 9 of 34", "\"quantity\": 3}", "up to 2 are deleted");
        assertEquals(7, browser.texts("#entity-events .stored").size());

        put("/apps/shop-journal/Cart|42\0event/000000000000001f", "\377");
        browser.type("[name=to]", "31" + Keys.ENTER);
        browser.sees("#entity-events", "Events 7 to 31", "The value is malformed", "\"quantity\": 30}");
    }

    @Test
    void locks_showTheirQueueAndPassToTheWaiterAfterARevocation() {
        // A JavaScript number cannot tell these IDs apart.
        long holder = 0x7000000000000001L;
        for (long lease : List.of(holder, holder + 1)) {
            call("lease/grant", "{'ID':'" + lease + "','TTL':3600}");
            put("billing/job/" + Long.toHexString(lease), "", lease);
        }
        put("billing/lease/singleton", "shop@host:7355\n" + UUID.randomUUID(), holder + 1);
        put("billing/leader/7000000000000002", "candidate", holder + 1);
        put("billing/report/7000000000000002-1", "", holder + 1);

        open("leases?search=billing/");
        browser.sees("#locks tr", "billing/report", "Lock", " 0 Revoke");
        browser.sees("#locks tr", "billing/lease/singleton", "Pekko lease", "shop@host:7355");
        browser.sees("#locks tr", "billing/job", "Probably a lock", "lease 7000000000000001", " 1 Revoke");
        browser.sees("#named tr", "billing/leader", "candidate", " 1 Revoke");
        checkLayout("locks");
        browser.click("#locks a", "billing/job");
        browser.sees("#queue", "Holder billing/job/7000000000000001", "2, waits billing/job/7000000000000002");
        checkLayout("queue");

        open("leases?search=billing/job");
        browser.click("#locks tr:has([href$='billing/job/7000000000000001']) button", "Revoke");
        confirm("Revoke lease");
        browser.sees("#locks tr", "billing/job", "lease 7000000000000002", " 0 Revoke");

        call("lease/revoke", "{'ID':'" + (holder + 1) + "'}");
        browser.send("[type=search]", Keys.ENTER.toString());
        browser.sees("#locks", "No matches");
    }

    /** The member probes nothing, so the test writes the results of the checks. */
    @Test
    void services_showTheHealthOfEachInstance() {
        int id = 0;
        for (var value : InstanceValues.VALID.values()) put("/services/good/" + id++, value);
        for (var value : InstanceValues.INVALID) put("/services/bad/" + id++, value);
        put("/services/web/10.0.0.1:80", "{\"Addr\":\"10.0.0.1:80\"}");
        put("/health/checks/web/10.0.0.1:80", "{\"type\":\"tcp\"}");
        put("/health/status/web/10.0.0.1:80", "{\"status\":\"critical\",\"output\":\"refused\",\"since\":1}");

        open("services");
        browser.sees(".service:nth-child(1)", "web 1 instance 1 critical", "10.0.0.1:80 refused");
        browser.sees(".summary", "bad", InstanceValues.INVALID.size() + " invalid");
        browser.click(".summary", "good");
        for (var address : InstanceValues.VALID.keySet()) browser.sees(".service tr", address + " Unchecked");
        checkLayout("services");

        put("/health/status/web/10.0.0.1:80", "{\"status\":\"passing\",\"since\":2}");
        browser.sees(".summary", "web 1 instance 1 passing");
    }

    @Test
    void kubernetesObjects_areShownAsYamlWithoutTheirSecrets() {
        for (var version : List.of("1", "2")) {
            put("k8s/web", deployment(1, "web:" + version).toString(ISO_8859_1));
            put("k8s/db", secret("hunter" + version).toString(ISO_8859_1));
        }
        put("/health/checks/k8s/a:80", "{\"type\":\"http\",\"headers\":{\"Authorization\":\"hunter\"}}");

        open("keys?key=k8s/web");
        browser.sees("#detail", "apps/v1 Deployment shop/web", "image: web:2");
        assertHidesSecrets("keys?prefix=k8s/", ".key-list", "Deployment shop/web", "Secret shop/db");
        assertHidesSecrets("keys?search=PASSWORD&values=1", ".matches tr", "Secret shop/db password: <hidden>");
        assertHidesSecrets("keys?prefix=/health/checks/k8s/", ".key-list", "Health check");
        assertHidesSecrets("services", ".summary", "k8s", "1 pending");
        assertHidesSecrets("history?key=k8s/db", ".diff del", "password: <hidden");
        browser.click("label", "Show Secret");
        browser.sees(".diff del", "password: aHVudGVyMQ==");

        browser.script("""
                const send = fetch;
                window.fetch = (url, init) => url.endsWith('/decode') ? Promise.reject(new TypeError()) : send(url, init);
                """);
        assertHidesSecrets("keys?key=k8s/db", "#detail", "Not decoded", "are hidden", "Show Secret");
    }

    /** The page must not contain the password as text, in Base64 or in hexadecimal. */
    private static void assertHidesSecrets(String page, String selector, String... shown) {
        open(page);
        browser.sees(selector, shown);
        assertEquals(false, browser.script("return /hunter|aHVudGVy|6b 38 73 00/.test(document.body.outerHTML)"), page);
    }

    @Test
    void markupInKeysAndValues_isShownAsText() {
        call("lease/grant", "{'ID':2,'TTL':3600}");
        put("xss/" + MARKUP, MARKUP, 2);
        put("/services/xss/a", "{\"Addr\":\"" + MARKUP + "\"}", 2);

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
        browser.click("button", "Edit");
        browser.sees(".CodeMirror", MARKUP);
        browser.seesNo("main img, main script");
        call("lease/revoke", "{'ID':2}");
    }

    @Test
    void injectedHtmlOrRequestToAnotherHost_isBlocked() {
        open("overview");
        var inject = "try { document.createElement('p').innerHTML = '<b>' } catch (e) { return e.name }";
        assertEquals("TypeError", browser.script(inject));
        var request = "return fetch(arguments[0], {mode: 'no-cors'}).then(() => 'sent', () => 'blocked')";
        assertEquals(
                "blocked",
                browser.script(request, "http://localhost:" + member.config().clientPort() + "/version"));
        assertTrue(browser.errors().toString().contains("connect-src"));
    }

    private static void open(String page) {
        browser.open("http://" + member.endpoint() + "/ui/#/" + page);
    }

    /** Replaces the text in the editor. */
    private static void typeValue(String text) {
        browser.click(".CodeMirror", "");
        browser.sees(".CodeMirror-focused");
        browser.pressWithControl("a", text);
    }

    @Test
    void overviewOfAStandby_showsItsSourceAndItsLag() {
        var standby = servers.start("--standby-of=" + member.config().clientUrl());
        try {
            browser.open(standby.config().clientUrl());
            browser.sees(
                    "#standby", member.config().clientUrl(), "following", "0 revisions", "last agreed at revision");
            checkLayout("standby");
            browser.open("about:blank");
        } finally {
            standby.kill9();
        }
    }
}
