package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.multijvm.client.Browser;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Drives the web console of one member with the default flags. */
class ConsoleWithoutLoginIT {
    @RegisterExtension
    final Servers servers = new Servers();

    @Test
    void memberWithoutAuthentication_needsNoLoginAndLogsItsUrl() throws Exception {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no console");
        Browser.requireInstalled();
        var member = servers.start();
        assertTrue(Files.readString(member.logFile()).contains("http://" + member.endpoint() + "/ui/"));
        try (var browser = new Browser(servers.newDirectory())) {
            browser.open("http://" + member.endpoint());
            browser.sees("#health", " leads, 1 of 1", "no member may fail");
            var background = "return getComputedStyle(document.body).backgroundColor";
            var light = browser.script(background);
            browser.click("button", "Theme");
            assertNotEquals(light, browser.script(background));
            browser.click("nav a", "Keys");
            browser.sees("#detail", "No keys here");
            assertEquals(List.of(), browser.errors());
        }
    }
}
