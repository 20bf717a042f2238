package io.actd.multijvm.console;

import io.actd.multijvm.client.Browser;
import io.actd.multijvm.server.ServerProcess;
import org.junit.jupiter.api.Tag;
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

    /** Over TLS, where the browser would choose HTTP/2. The other members stay down, so the next test gets a new cluster. */
    @Test
    @Tag("slow")
    void memberRestartsWithoutQuorum_userLogsInAndSeesTheOverview() {
        follower.terminate();
        members.forEach(ServerProcess::kill9);
        follower.relaunch();
        follower.log().await("the client ports serve only", Browser.TIMEOUT);
        open("alice", "overview");
        browser.sees("#banner", "only the overview");
        browser.sees("#health", "No quorum: 1 of 3");
        browser.sees(".finding", "There is no quorum");
        screenshots("no-quorum");
        browser.click("nav a", "Keys");
        browser.sees("main", "This page needs a leader");
    }

    @Test
    void root_seesItsOwnRequests() {
        open("clients");
        browser.sees("#busiest tr", "user:root");
        assertFitsPhone();
    }
}
