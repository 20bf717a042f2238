package io.actd.multijvm.console;

import org.junit.jupiter.api.Test;

/** The history on the first page, and the clients. */
class ConsoleDiagnosisIT extends ConsoleTestBase {
    @Test
    void userWithoutRoot_seesTheHistoryOfAllMembersButNoClients() {
        open("alice", "overview");
        browser.sees(".chart:has(canvas)", "Heap in use", " MB", "m1", "m2", "m3");
        browser.click("#events button", "Members");
        for (var member : members) browser.sees("#events tr", name(member) + " started", "an empty store");
        assertFitsPhone();
        browser.click("nav a", "Clients");
        browser.sees("main", "Permission denied");
    }

    @Test
    void root_seesItsOwnRequests() {
        open("clients");
        browser.sees("#busiest tr", "user:root");
        assertFitsPhone();
    }
}
