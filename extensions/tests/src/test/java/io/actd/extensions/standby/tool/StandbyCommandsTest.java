package io.actd.extensions.standby.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestCluster;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An operator's commands on a standby that runs within the test. Each host is a cluster of its own. The tests in
 * {@code multijvm.standby} have the faults of real processes.
 */
@Tag("slow")
class StandbyCommandsTest {
    @TempDir
    Path dir;

    private TestCluster hosts;
    private TestCluster.Host source;
    private TestCluster.Host standby;

    @BeforeEach
    void create() {
        hosts = new TestCluster(dir);
        source = hosts.host(1);
        standby = hosts.host(2);
        standby.flags.put("standby-of", source.clientUrl);
    }

    @AfterEach
    void stop() {
        hosts.close();
    }

    @Test
    void sourceWithOnlyPasswords_needsRootAndItsUsersApply() throws IOException {
        try (var etcd = startEtcd()) {
            succeeds(source, "put a 1", "user add root:pw", "user grant-role root root", "user add ann:pw");
            succeeds(source, "role add all", "role grant-permission all read a --from-key", "user grant-role ann all");
            succeeds(source, "auth enable");
            var file = Files.writeString(dir.resolve("password"), "wrong\n");
            standby.flags.putAll(Map.of("standby-user", "root", "standby-password-file", file.toString()));
            assertFirstStartFails("--standby-password-file must have the password");
            Files.writeString(file, "pw\n");
            standby.flags.put("standby-user", "ann");
            assertFirstStartFails("must name a user with the root role");
            standby.flags.putAll(Map.of("standby-user", "root", "quota-backend-bytes", "1000"));
            assertFirstStartFails("--quota-backend-bytes allows only");
            standby.flags.remove("quota-backend-bytes");

            standby.start().node();
            awaitSuccess(standby, "--user=ann:pw get a");
            fails("user name is empty", standby, "get a");
            fails("permission denied", standby, "--user=ann:pw get A");
            fails("permission denied", standby, "--user=ann:pw standby promote");
            fails("is a standby", standby, "--user=root:pw auth disable");
            for (var command : List.of("user delete ann", "user add bob:other", "user grant-role bob all", "put a 2")) {
                succeeds(source, "--user=root:pw " + command);
            }
            succeeds(standby, "--user=bob:other get a");
            fails("authentication failed", standby, "--user=ann:pw get a");

            var passwd = new ActdctlRunner(source.clientUrl)
                    .runWith("new\n", "--user=root:pw", "user", "passwd", "root", "--interactive=false");
            assertEquals(0, passwd.exitCode(), passwd::toString);
            awaitText("the source rejects its credentials", standby, "--user=bob:other get a --consistency=s");
            fails("standby-users-outdated", standby, "--user=root:pw doctor");
            fails("the source works", standby, "--user=root:pw standby promote --force");
            Files.writeString(file, "new");
            awaitSuccess(standby, "--user=root:new get a");
            succeeds(standby, "--user=root:new standby promote", "--user=root:new put a 3");
        }
    }

    @Test
    void sourceLacksTheRequiredAuthentication_isReportedUntilItIsEnabled() throws IOException {
        try (var etcd = startEtcd()) {
            var file = Files.writeString(dir.resolve("password"), "pw").toString();
            standby.flags.putAll(
                    Map.of("root-password-file", file, "standby-user", "root", "standby-password-file", file));
            standby.start().node();
            awaitText("Phase:    following", standby, "standby status");
            awaitText("--root-password-file", standby, "standby status");
            fails("the source has no authentication", standby, "doctor");
            fails("only while authentication is enabled", standby, "get a");

            succeeds(source, "user add root:pw", "user grant-role root root", "auth enable");
            awaitSuccess(standby, "--user=root:pw get a");
            awaitSuccess(standby, "--user=root:pw standby status");
        }
    }

    @Test
    void firstStartWithoutTheSourcesCa_failsAndLeavesAnOrdinaryCluster() {
        new TestCa(dir, "ca.crt").issue("source", "source", "127.0.0.1");
        var url = "https://127.0.0.1:" + Ports.free();
        source.flags.putAll(Map.of("listen-client-urls", url, "advertise-client-urls", url));
        source.flags.putAll(Map.of("cert-file", dir + "/source.crt", "key-file", dir + "/source.key"));
        try (var etcd = launchEtcd()) {
            etcd.awaitReady();
            standby.flags.put("standby-of", url);
            assertStartFails("--standby-cacert must have the CA", standby);
        }
        standby.flags.remove("standby-of");
        standby.start().node();
        succeeds(standby, "put a 1");
    }

    @Test
    void historyOfAStandby_hasEachRevisionOfEtcd() {
        try (var etcd = startEtcd()) {
            succeeds(source, "put app/a seeded");
            standby.start().node();
            awaitSuccess(standby, "standby status");
            succeeds(source, "put app/a wanted", "put app/a later");
            assertContains("later", succeeds(standby, "get app/a"));
            assertContains("seeded", succeeds(standby, "history app/a"));
            assertContains("wanted", succeeds(standby, "diff app/ --from=3"));
            assertContains("app/", succeeds(standby, "usage"));
        }
    }

    @Test
    void standbyOfActd_takesOverAndHandsBack() throws IOException {
        var first = source;
        var second = standby;
        first.start().node();
        succeeds(first, "put a 1");
        second.start().node();
        awaitSuccess(second, "standby status");
        succeeds(first, "put --ttl=8s expires 1");
        succeeds(second, "standby promote");
        fails("corrupt", first, "put a lost");
        fails("a standby has fenced this cluster", first, "get a");
        fails("the fence of a standby", first, "doctor");
        succeeds(second, "put a 2");
        TestCluster.await(
                () -> actdctl(second, "get expires"),
                result -> result.exitCode() == 0 && result.out().isEmpty());
        first.stop();
        succeeds(second, "standby finish");

        first.flags.put("standby-of", second.clientUrl);
        assertStartFails("belongs to a cluster that is not a standby", first);
        discardData(first);
        first.start().node();
        awaitSuccess(first, "standby status");
        assertContains("The hashes agree", succeeds(first, "standby promote"));
        assertEquals("a\n2\n", succeeds(first, "get a"));
        succeeds(first, "put a 3");
    }

    private ExternalMember startEtcd() {
        source.flags.putAll(Map.of("bcrypt-cost", "4", "auth-token-ttl", "2"));
        return launchEtcd().awaitReady();
    }

    private ExternalMember launchEtcd() {
        var command = new ArrayList<>(List.of(Etcd.binary("etcd")));
        command.addAll(MemberFlags.arguments(source.flags));
        return new ExternalMember(command, Map.of(), dir.resolve("etcd.log"));
    }

    private void assertFirstStartFails(String expected) throws IOException {
        assertStartFails(expected, standby);
        discardData(standby);
    }

    private static void assertStartFails(String expected, TestCluster.Host host) {
        assertContains(
                expected, assertThrows(AssertionError.class, host.start()::node).toString());
        host.stop();
    }

    private void discardData(TestCluster.Host host) throws IOException {
        if (Files.notExists(host.dataDir)) return;
        Files.move(host.dataDir, Files.createTempDirectory(dir, "discarded").resolve("data"));
    }

    private ActdctlRunner.Result actdctl(TestCluster.Host host, String command) {
        return hosts.actdctl("--endpoints=" + host.clientUrl + " " + command);
    }

    /** Returns the output of the last command. */
    private String succeeds(TestCluster.Host host, String... commands) {
        var output = "";
        for (var command : commands) output = hosts.succeed("--endpoints=" + host.clientUrl + " " + command);
        return output;
    }

    private void fails(String expected, TestCluster.Host host, String command) {
        var result = actdctl(host, command);
        assertNotEquals(0, result.exitCode(), result::toString);
        assertContains(expected, result.out() + result.err());
    }

    private void awaitSuccess(TestCluster.Host host, String command) {
        hosts.retry("--endpoints=" + host.clientUrl + " " + command);
    }

    private void awaitText(String expected, TestCluster.Host host, String command) {
        TestCluster.await(() -> actdctl(host, command), result -> (result.out() + result.err()).contains(expected));
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
