package io.actd.multijvm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.multijvm.client.Browser;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

/** Drives the pages History and Locks with much data, on a member of its own that has a heap of 128 MiB. */
@Tag("slow")
class ConsoleHistoryAndLocksIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String HEAP = "-XX:+UseSerialGC -Xmn32m -Xmx128m -XX:SurvivorRatio=2 -XX:TieredStopAtLevel=1";

    @RegisterExtension
    static final Servers servers = new Servers();

    private static String url;
    private static Browser browser;

    @BeforeAll
    static void start() {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no console");
        Browser.requireInstalled();
        url = "http://"
                + Members.start(servers, Map.of("ACTD_JAVA_OPTS", HEAP), 1)
                        .member(0)
                        .endpoint();
        browser = new Browser(servers.newDirectory());
    }

    @BeforeEach
    void requireBrowser() {
        assumeTrue(browser != null, "Chromium is not installed: chromium and chromedriver must be on the PATH");
    }

    @AfterEach
    void checkBrowserLog() {
        if (browser != null) assertEquals(List.of(), browser.errors());
    }

    @AfterAll
    static void stop() {
        if (browser != null) browser.close();
    }

    @Test
    void largeDeletedFolder_isOneEntryAndIsRestoredInStepsDespiteAConflict() throws Exception {
        for (int from = 100_000; from < 200_000; from += 125) {
            var puts = IntStream.range(from, from + 125)
                    .mapToObj(i -> Map.of("request_put", Map.of("key", bytes("many/" + i))));
            call("kv/txn", Map.of("success", puts.toList()));
        }
        put("many/last", "v", 0);
        open("keys?prefix=many/");
        browser.click("button", "Delete");
        browser.sees("dialog", "until the next compaction", "only while that lease exists");
        browser.click("dialog button", "Delete 100,001 keys");
        browser.sees("#detail", "No keys here");

        open("history");
        browser.sees(".timeline li:first-child", "Deleted 100,001 keys many/");
        browser.sees(".timeline li:nth-child(2)", "Created many/last");
        browser.click("button", "Show keys");
        browser.click(".timeline li button", "Next");
        browser.sees(".change", "Deleted many/100030");

        browser.click("button", "Undo folder");
        browser.sees("dialog", "100,001 to create", "in 11 steps");
        put("many/125000", "concurrent", 0);
        browser.click("dialog button", "Change 100,001 keys");
        browser.sees("#undo-report", "20,000 of 100,001 keys", "Step 3 of 11 failed", "many/125000");
        browser.open("about:blank");
        open("history");
        browser.click("#undo-report button", "Continue");
        browser.sees("dialog", "80,000 to create, 1 to update");
        browser.click("dialog button", "Change 80,001 keys");
        browser.seesNo("dialog, #undo-report");
        var count = Map.of("key", bytes("many/"), "range_end", bytes("many0"), "count_only", true);
        assertEquals(100_001, call("kv/range", count).path("count").asInt());
    }

    @Test
    void largeValues_areUndoneInStepsUntilACompaction() throws Exception {
        for (int i = 0; i < 140; i++) put("large/" + i, "x".repeat(1_000_000), 0);
        call("kv/deleterange", Map.of("key", bytes("large/"), "range_end", bytes("large0")));
        call("actd/quota/set", Map.of("quota", Map.of("prefix", bytes("large/"), "max_keys", 130)));
        open("history?prefix=large/");
        browser.click("button", "Undo all since");
        browser.click("dialog button", "Change 140 keys");
        browser.sees("#undo-report", "128 of 140 keys", "quota exceeded");

        browser.click("#undo-report button", "Continue");
        browser.sees("dialog", "12 to create");
        call(
                "kv/compaction",
                Map.of("revision", call("maintenance/status", Map.of()).at("/header/revision")));
        browser.click("dialog button", "Change 12 keys");
        browser.sees("dialog", "has been compacted");
        browser.click("dialog button", "Cancel");
        browser.click("#undo-report button", "Dismiss");
        browser.seesNo("#undo-report");
    }

    @Test
    void locks_includePekkoLeasesAndWaitersButNoRegistrations() throws Exception {
        for (long lease = 0xa40; lease >= 0xa00; lease--) {
            call("lease/grant", Map.of("ID", lease, "TTL", 600));
            put("job/" + Long.toHexString(lease), "", lease);
            put("/services/web/" + Long.toHexString(lease), "{\"Addr\":\"10.0.0.1:80\"}", lease);
        }
        put("pekko/lease/shop", "shop@host:7355\n" + UUID.randomUUID(), 0xa01);
        open("leases");
        browser.sees("#locks tr", "pekko/lease/shop", "Pekko lease", "shop@host:7355,");
        assertEquals(2, browser.texts("#locks tbody tr").size());
        browser.click("#locks a", "64");
        browser.sees("#queue", "Holder job/a40", "1 job/a3f");
        browser.click("#queue button", "Next");
        browser.sees("#queue", "50 job/a0e", "64 job/a00");

        for (var search :
                Map.of("0xa3f", "a3f", "2562", "a02", "LEASE/shop", "a01").entrySet()) {
            browser.type("[type=search]", search.getKey() + Keys.ENTER);
            browser.sees("#leases tbody tr:only-child", search.getValue());
        }
    }

    private static void open(String page) {
        browser.open(url + "/ui/#/" + page);
    }

    private static void put(String key, String value, long lease) throws Exception {
        call("kv/put", Map.of("key", bytes(key), "value", bytes(value), "lease", lease));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static JsonNode call(String path, Map<String, ?> fields) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url + "/v3/" + path))
                .POST(HttpRequest.BodyPublishers.ofByteArray(JSON.writeValueAsBytes(fields)));
        var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response.body());
        return JSON.readTree(response.body());
    }
}
