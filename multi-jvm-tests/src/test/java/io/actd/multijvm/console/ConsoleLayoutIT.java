package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Shows the pages and dialogs on a phone, with names as long as those of a Kubernetes cluster. */
@Tag("slow")
class ConsoleLayoutIT extends ConsoleTestBase {
    private static final String NAME = "payments-reconciliation-worker-7d9f8b6c5d-x2x9q";
    private static final String FOLDER = "layout/production_eu_central_1/deployments/";
    private static final String KEY = FOLDER + NAME;
    private static final long LEASE = 0x694d8b2f5a3c1e07L;

    @BeforeEach
    void addLongNames() {
        call("lease/grant", "{'ID':'" + LEASE + "','TTL':600}");
        for (int replicas : List.of(3, 12))
            put(KEY, "{\"replicas\":%d,\"image\":\"registry.example.com/%s:2.14.1\"}".formatted(replicas, NAME), LEASE);
        put(KEY + "-leader/" + Long.toHexString(LEASE), NAME, LEASE);
        var instance = "payments-reconciliation/" + NAME + ".payments.svc.cluster.local:8443";
        put("/health/checks/" + instance, "{\"type\":\"http\"}", LEASE);
        put("/health/status/" + instance, "{\"status\":\"critical\",\"output\":\"HTTP status 503\"}", LEASE);
        call("auth/role/add", "{'name':'" + NAME + "'}");
        call("auth/role/grant", "{'name':'" + NAME + "','perm':{'key':'%s'}}", KEY);
    }

    @AfterEach
    void removeLongNames() {
        call("lease/revoke", "{'ID':'" + LEASE + "'}");
        call("auth/role/delete", "{'role':'" + NAME + "'}");
    }

    @Test
    void everyPageInTheMenu_fitsAPhone() {
        open("overview");
        var titles = browser.texts("nav > a:not(.brand)");
        assertTrue(titles.contains("Services"), titles.toString());
        for (var title : titles) {
            usePhone();
            browser.click("nav button", "Menu");
            browser.click("nav a", title);
            browser.sees("nav:not(.open) [aria-current]", title);
            check(title);
        }
        usePhone();
        browser.click("nav button", "Menu");
        check("Menu");
    }

    @Test
    void detailsAndDialogs_fitAPhone() {
        visit("Folder", "keys?prefix=" + FOLDER, "New key", "Import", "Delete");
        visit("Key", "keys?key=" + KEY, "Delete");
        browser.click("button", "Edit");
        browser.sees(".editor");
        check("Editor");
        visit("Search", "keys?search=reconciliation");
        visit("Folder usage", "usage?prefix=" + FOLDER, "Set quota");
        visit("Key history", "history?key=" + KEY, "Undo");
        visit("Leases", "leases", "Revoke");
    }

    private static void visit(String name, String page, String... dialogButtons) {
        open(page);
        browser.sees("main", NAME);
        check(name);
        for (var button : dialogButtons) {
            browser.click("main button", button);
            browser.sees("dialog");
            check(name + " " + button);
            browser.click("dialog button", "Cancel");
            browser.seesNo("dialog");
        }
    }

    private static void check(String name) {
        browser.seesNo(".loading");
        screenshots(name.replace(' ', '-'));
        assertFitsPhone();
    }
}
