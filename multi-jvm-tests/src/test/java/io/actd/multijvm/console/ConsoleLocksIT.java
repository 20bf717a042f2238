package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

/** The page Locks and leases. */
@Tag("slow")
class ConsoleLocksIT extends ConsoleTestBase {
    private final List<Long> leases = new ArrayList<>();

    @AfterEach
    void removeLeasesAndKeys() {
        for (long lease : leases) call("lease/revoke", "{'ID':" + lease + "}");
        deleteFolders("billing/");
    }

    private void grant(long lease) {
        call("lease/grant", "{'ID':" + lease + ",'TTL':3600}");
        leases.add(lease);
    }

    @Test
    void locks_includePekkoLeasesAndWaitersButNoRegistrations() {
        for (long lease = 0xb1103; lease >= 0xb1101; lease--) {
            grant(lease);
            var id = Long.toHexString(lease);
            put("billing/invoices/" + id, "", lease);
            put("billing/leader/" + id, "node-" + id, lease);
            put("/services/billing/" + id, "{\"Addr\":\"10.0.0.1:80\"}", lease);
        }
        put("billing/lease/singleton", "shop@host:7355\n" + UUID.randomUUID(), 0xb1101);
        open("leases?search=billing/");
        browser.sees("#locks tr", "billing/lease/singleton", "Pekko lease", "shop@host:7355");
        browser.sees("#locks tr", "billing/leader", "Election", "node-b1103");
        assertEquals(3, browser.texts("#locks tbody tr").size());
        browser.sees("#leases", "/services/billing/b1102");
        assertFitsPhone();
        screenshots("locks");

        browser.click("#locks a", "billing/leader");
        browser.sees("#queue", "Holder billing/leader/b1103", "1 billing/leader/b1102", "2 billing/leader/b1101");
        assertFitsPhone();
        screenshots("lock-queue");
        browser.click("#queue a", "b1102");
        seesOnlyLease("b1102");
        browser.type("[type=search]", String.valueOf(0xb1103) + Keys.ENTER);
        seesOnlyLease("b1103");
        browser.type("[type=search]", "BILLING/lease/" + Keys.ENTER);
        seesOnlyLease("b1101");
        open("keys?key=billing/invoices/b1102");
        browser.click(".facts a", "b1102");
        seesOnlyLease("b1102");
    }

    private static void seesOnlyLease(String id) {
        browser.sees("#leases tbody tr:only-child td:first-child", id);
    }

    @Test
    void waitersOfOneTransaction_appearOnceAcrossPages() {
        put("billing/queue/holder", "");
        var waiters = new TreeMap<String, String>();
        for (int i = 100; i < 220; i++) waiters.put("billing/queue/" + i, "");
        putAll(waiters);
        open("leases?lock=billing/queue");
        var shown = new ArrayList<String>();
        for (var position : List.of("Holder", "50", "100")) {
            if (!shown.isEmpty()) browser.click("#queue button", "Next");
            browser.sees("#queue tbody tr:first-child td:first-child", position);
            shown.addAll(browser.texts("#queue td:nth-child(2)"));
        }
        assertEquals("billing/queue/holder", shown.removeFirst());
        assertEquals(List.copyOf(waiters.keySet()), shown);
    }
}
