package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Browser;
import io.actd.testkit.InstanceValues;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Drives the page Services. The members probe nothing, so the tests write the results of the checks. */
@Tag("slow")
class ConsoleServicesIT extends ConsoleTestBase {
    @BeforeEach
    @AfterEach
    void deleteServices() {
        deleteFolders("/health/", "/services/");
    }

    @Test
    void instancesOfEachHealth_onlyTheCheckedOneIsPassing() {
        for (int i = 1; i <= 2; i++) put("/services/web/10.0.0." + i + ":80", "{\"Addr\":\"10.0.0." + i + ":80\"}");
        check("web/10.0.0.2:80", "passing", "connected");
        check("web/10.0.0.3:80", "critical", "refused");
        put("/health/status/web/10.0.0.4:80", "{\"status\":\"critical\",\"output\":\"of an earlier check\"}");
        put("/health/checks/web/10.0.0.4:80", "{\"type\":\"tcp\"}");
        put("/services/web/bad", "{\"Addr\":{}}");
        open("services");
        browser.sees(".summary", "web 5 instances 1 critical 1 invalid 1 pending 1 unchecked 1 passing");
        browser.sees(".service tbody tr:first-child", "10.0.0.3:80 Critical TCP", "refused");
        browser.sees(".service", "10.0.0.1:80 Unchecked", "10.0.0.2:80 Passing", "10.0.0.4:80 Pending", "bad Invalid");
        assertFitsPhone();
    }

    @Test
    void openPage_readsInstancesAgainOnlyIfOneHasChanged() {
        check("web/10.0.0.1:80", "critical", "refused");
        open("services");
        browser.sees(".service", "refused");
        browser.script("performance.clearResourceTimings()");
        Await.until("the page has checked its three prefixes twice", Browser.TIMEOUT, () -> {
            put("/health/unrelated", "");
            return requests("actd/changes") >= 6;
        });
        assertEquals(0, requests("kv/range"));

        check("web/10.0.0.1:80", "critical", "timed out");
        browser.sees(".service", "timed out");
    }

    @Test
    void userWhoMayNotReadChecks_seesAnUnknownHealth() {
        put("/services/web/10.0.0.1:80", "{\"Addr\":\"10.0.0.1:80\"}");
        call("auth/role/add", "{'name':'discovery'}");
        call("auth/user/add", "{'name':'discovery','password':'secret'}");
        try {
            call(
                    "auth/role/grant",
                    "{'name':'discovery','perm':{'key':'%s','range_end':'%s'}}",
                    "/services/",
                    "/services0");
            call("auth/user/grant", "{'user':'discovery','role':'discovery'}");
            open("discovery", "services");
            browser.sees(".summary", "web 1 instance 1 unknown");
        } finally {
            call("auth/user/delete", "{'name':'discovery'}");
            call("auth/role/delete", "{'role':'discovery'}");
        }
    }

    @Test
    void thousandsOfInstances_areAllCountedAndTheWorstComeFirst() {
        var instances = new TreeMap<String, String>();
        for (int i = 0; i < 6000; i++)
            instances.put("/services/shop-" + (10 + i % 60) + "/" + i, "{\"Addr\":\"host-" + i + ":80\"}");
        putAll(instances);
        check("shop-69/10.0.0.1:80", "critical", "timed out");
        check("warehouse/10.0.0.2:80", "critical", "refused");
        open("services");
        browser.sees("#healths", "All 6,002", "Critical 2", "Unchecked 6,000");
        browser.sees(".service:nth-child(1)", "warehouse 1 instance 1 critical", "refused");
        browser.sees(".service:nth-child(2)", "shop-69 101 instances 1 critical 100 unchecked", "timed out");
        browser.seesWithoutScrolling(".service:nth-child(2)");
        screenshots("Many-services");
        browser.click("button", "Next");
        browser.sees(".service:nth-child(1)", "shop-33");

        browser.click("#healths a", "Critical");
        browser.seesNo(".service:nth-child(3)");
        browser.type("[type=search]", "SHOP");
        browser.sees(".service:only-child", "101 instances", "10.0.0.1:80 Critical");
        assertEquals(1, browser.texts(".service tbody tr").size());
    }

    @Test
    void instanceValues_areAcceptedAsByOtherReaders() {
        int id = 0;
        for (var value : InstanceValues.VALID.values()) put("/services/good/" + id++, value);
        for (var value : InstanceValues.INVALID) put("/services/bad/" + id++, value);
        open("services");
        browser.sees(".summary", "bad", InstanceValues.INVALID.size() + " invalid");
        browser.click(".summary", "good");
        for (var address : InstanceValues.VALID.keySet()) browser.sees(".service tr", address + " Unchecked");
    }

    @Test
    void checkWithHeaders_showsNoHeaderValue() {
        put("/health/checks/web/10.0.0.1:80", "{\"type\":\"http\",\"headers\":{\"Authorization\":\"hunter2\"}}");
        open("services");
        browser.sees(".service tr", "10.0.0.1:80 Pending HTTP");
        assertEquals(false, browser.script("return document.body.outerHTML.includes('hunter2')"));
    }

    private static long requests(String path) {
        return (Long) browser.script(
                "return performance.getEntries().filter(e => e.name.endsWith(arguments[0])).length", path);
    }

    private static void check(String id, String status, String output) {
        put("/health/checks/" + id, "{\"type\":\"tcp\"}");
        put("/health/status/" + id, "{\"status\":\"%s\",\"output\":\"%s\",\"since\":1}".formatted(status, output));
    }
}
