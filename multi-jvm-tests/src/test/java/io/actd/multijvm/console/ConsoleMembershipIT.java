package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Browser;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.MemberFlags;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Drives the web console of a managed cluster with three voters and a replica. */
@Tag("slow")
class ConsoleMembershipIT {
    @RegisterExtension
    final Servers servers = new Servers();

    @Test
    void voterIsReplaced_overviewShowsRolesZonesAndReasons() {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no console");
        Browser.requireInstalled();
        var members = start();
        try (var browser = new Browser(servers.newDirectory())) {
            browser.open("http://" + members.getLast().endpoint());
            browser.sees("#health", " leads, 3 of 3", "1 voter may still fail");
            browser.sees("#members tr", "m4 this one Replica zone-m4 Reachable 0");
            browser.sees("#events tr", "configure", "voters=3");

            post(browser, "membership/set", "{settings: {voter_grace_millis: 600000, replica_grace_millis: 3600000}}");
            // In this order, so that the replica cannot replace a voter that is merely slow.
            members.get(2).kill9();
            browser.sees("#health", " leads, 2 of 3");
            post(browser, "membership/set", "{settings: {voter_grace_millis: 3000}}");
            browser.sees("#membership-settings", "3 voters", "silent voter after 3 s");
            browser.sees("#events tr", "m3 became a replica no response for");
            browser.sees("#members tr", "m3 Replica zone-m3 Unreachable");
            browser.sees("#health", "Degraded", "3 of 3", "1 voter may still fail. 1 replica is unreachable.");

            post(browser, "membership/set", "{settings: {paused: true}}");
            post(browser, "member/drain", "{name: 'm2'}");
            browser.sees("#paused", "actdctl cluster resume");
            browser.sees("#members tr", "m2", "Draining");
            browser.sees(".finding", "m3 is unreachable", "actdctl cluster resume");

            browser.click("nav a", "Clients");
            browser.sees("#busiest", "clients of m4");
            // A client is listed only for some seconds after its last request.
            Await.until("the browser is listed", Browser.TIMEOUT, () -> {
                post(browser, "usage", "{}");
                return browser.texts("#busiest").toString().contains("address:");
            });
            browser.sees("#slowest tbody tr", "address:");
            browser.click("#client-members button", "m1");
            browser.sees("#busiest", "clients of m1");
            browser.click("#client-members button", "m3");
            browser.sees(".notice", "that member is unreachable");
            assertEquals(List.of(), browser.errors());
        }
    }

    private List<ServerProcess> start() {
        var configs = servers.configureCluster(ServerUnderTest.ACTD, 4);
        var flags = MemberFlags.managed(
                List.of("m1", "m2", "m3"),
                configs.stream().map(ServerConfig::peerUrl).toList(),
                servers.newDirectory());
        var members = configs.stream()
                .map(config -> config.in("", config.name(), flags.toArray(String[]::new)))
                .map(config -> servers.launch(config.with("--zone=zone-" + config.name())))
                .toList();
        members.forEach(ServerProcess::awaitReady);
        return members;
    }

    /** Repeats a request that an election has interrupted. */
    private static void post(Browser browser, String path, String request) {
        var fetch = "return fetch('/v3/actd/%s', {method: 'POST', body: JSON.stringify(%s)}).then(r => r.status)";
        Await.until(path + " succeeds", Browser.TIMEOUT, () -> browser.script(fetch.formatted(path, request))
                .equals(200L));
    }
}
