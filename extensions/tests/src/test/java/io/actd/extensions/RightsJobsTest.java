package io.actd.extensions;

import static io.actd.cli.actdutl.ActdutlRunner.actdutl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestCluster;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each job from end to end, as a user who has only its right. Each host is a cluster of its own. */
@Tag("slow")
class RightsJobsTest {
    @TempDir
    Path dir;

    private TestCluster hosts;
    private TestCluster.Host first;
    private TestCluster.Host second;

    @BeforeEach
    void create() {
        hosts = new TestCluster(dir);
        first = hosts.host(1);
        second = hosts.host(2);
        first.flags.put("bcrypt-cost", "4");
    }

    @AfterEach
    void stop() {
        hosts.close();
    }

    /** Starts the first host, with root and a user for each of these rights, who has its name. */
    private void startWith(String... rights) {
        first.start().node();
        succeeds(first, "root", "put a 1", "user add root:pw", "user grant-role root root", "auth enable");
        for (var right : rights) addUser(right);
    }

    private void addUser(String right) {
        succeeds(first, "root", "user add " + right + ":pw", "user grant-role " + right + " actd:" + right);
    }

    @Test
    void etcdctl_grantsRightsAndUsesThem() {
        startWith();
        for (var right : List.of("backup", "compact", "defrag")) {
            etcdctl("root", "user", "add", right + ":pw");
            etcdctl("root", "user", "grant-role", right, "actd:" + right);
        }
        etcdctl("backup", "snapshot", "save", dir.resolve("snapshot.db").toString());
        etcdctl("compact", "compaction", "--physical", "2");
        etcdctl("defrag", "defrag", "--cluster");
        etcdctl("root", "role", "get", "actd:compact");
        assertEquals("""
                Role actd:compact
                Right: compact
                KV Read:
                \tcompact_rev_key
                KV Write:
                \tcompact_rev_key
                """, succeeds(first, "compact", "role get actd:compact"));
    }

    @Test
    void continuousBackup_restoresTheRightsOfItsSnapshotAndOfItsLog() throws Exception {
        startWith("backup");
        try (var backup = new ContinuousBackup(first.clientUrl, "backup", "pw", dir.resolve("backup"), Duration.ZERO)) {
            addUser("defrag");
            succeeds(first, "root", "put a 2");
            backup.awaitSaved();
            backup.restore(second.dataDir, second.peerUrl);
        }
        second.flags.putAll(Map.of("name", "default", "initial-cluster", "default=" + second.peerUrl));
        second.start().node();
        succeeds(second, "defrag", "defrag");
        succeeds(second, "backup", "snapshot save " + dir.resolve("snapshot.db"));
        isDenied(second, "backup", "get a");
        assertEquals("a\n2\n", succeeds(second, "root", "get a"));
    }

    @Test
    void monitor_seesTheNamesThatOtherUsersDoNot() throws Exception {
        startWith("monitor", "defrag");
        succeeds(first, "root", "quota set team/ --max-keys 5");
        succeeds(first, "monitor", "endpoint status", "endpoint health", "alarm list", "member list");
        assertContains("team/", succeeds(first, "monitor", "quota list"));
        assertContains("user:monitor", succeeds(first, "monitor", "top --clients --once"));
        assertFalse(actdctl(first, "monitor", "doctor").err().contains("denied"));
        var named = metrics("monitor");
        assertContains("client=\"user:", named);
        assertContains("\"team/\"", named);
        var hidden = metrics("defrag");
        assertFalse(hidden.contains("user:") || hidden.contains("team/"), hidden);
    }

    @Test
    void standbyOfActd_followsAndTakesOverWithItsRight() throws IOException {
        startWith("standby");
        var lease = succeeds(first, "root", "lease grant 600").split(" ", -1)[1];
        succeeds(first, "root", "put leased v --lease " + lease);
        follow("standby");
        addUser("compact");
        succeeds(first, "root", "put a 2");
        succeeds(first, "compact", "compaction 3");
        assertEquals("a\n2\n", retry(second, "root", "get a"));

        isDenied(second, "standby", "standby promote");
        retry(second, "root", "standby promote");
        assertContains("CORRUPT", succeeds(first, "root", "alarm list"));
        assertContains(lease, succeeds(second, "root", "put a 3", "lease list"));
        succeeds(second, "compact", "compaction 4");
    }

    @Test
    void rolesOfEtcdWithTheNamesOfRights_giveNoneOnAStandbyOrAfterAnImport() throws IOException {
        try (var etcd = startEtcd(first.dataDir)) {
            succeeds(first, "root", "user add root:pw", "user grant-role root root", "role add actd:defrag");
            addUser("defrag");
            succeeds(first, "root", "auth enable");
            follow("root");
            isDenied(second, "defrag", "defrag");
            second.stop();
            etcd.terminate();
        }
        var imported = dir.resolve("imported");
        assertSucceeded(actdutl("import", first.dataDir, "--data-dir", imported));
        first.flags.put("data-dir", imported.toString());
        first.start().node();
        succeeds(first, "root", "user grant-role defrag actd:defrag");
        isDenied(first, "defrag", "defrag");
        assertFalse(succeeds(first, "root", "role get actd:defrag").contains("Right"));
    }

    @Test
    void export_opensInEtcdWhichHonorsOnlyTheKeys() {
        startWith("backup", "standby");
        first.stop();
        var exported = dir.resolve("exported");
        assertSucceeded(actdutl("export", first.dataDir, "--data-dir", exported));
        try (var etcd = startEtcd(exported)) {
            assertEquals("a\n1\n", succeeds(first, "standby", "get a"));
            isDenied(first, "backup", "snapshot save " + dir.resolve("snapshot.db"));
            etcd.terminate();
        }
        var imported = dir.resolve("imported");
        assertSucceeded(actdutl("import", exported, "--data-dir", imported));
        first.flags.put("data-dir", imported.toString());
        first.start().node();
        retry(first, "backup", "snapshot save " + dir.resolve("snapshot.db"));
    }

    /** Starts the second host as a standby of the first. */
    private void follow(String user) throws IOException {
        var password = Files.writeString(dir.resolve("password"), "pw").toString();
        second.flags.putAll(
                Map.of("standby-of", first.clientUrl, "standby-user", user, "standby-password-file", password));
        second.start().node();
        retry(second, "root", "get a");
    }

    private ExternalMember startEtcd(Path dataDir) {
        first.flags.put("data-dir", dataDir.toString());
        var command = new ArrayList<>(List.of(Etcd.binary("etcd")));
        command.addAll(MemberFlags.arguments(first.flags));
        return new ExternalMember(command, Map.of(), dir.resolve("etcd.log")).awaitReady();
    }

    private void etcdctl(String user, String... arguments) {
        var command = new ArrayList<>(List.of(Etcd.binary("etcdctl"), "--endpoints=" + first.clientUrl));
        command.addAll(List.of("--user=" + user + ":pw", "--dial-timeout=60s", "--command-timeout=60s"));
        command.addAll(List.of(arguments));
        TestCluster.execute(command);
    }

    private String metrics(String user) throws Exception {
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var login = HttpRequest.newBuilder(URI.create(first.clientUrl + "/v3/auth/authenticate"))
                    .POST(HttpRequest.BodyPublishers.ofString("{\"name\":\"" + user + "\",\"password\":\"pw\"}"));
            var token = http.send(login.build(), HttpResponse.BodyHandlers.ofString())
                    .body()
                    .replaceAll("(?s).*\"token\":\"([^\"]+).*", "$1");
            var scrape = HttpRequest.newBuilder(URI.create(first.clientUrl + "/metrics"))
                    .header("Authorization", token);
            return http.send(scrape.build(), HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }

    private static String line(TestCluster.Host host, String user, String command) {
        return "--endpoints=" + host.clientUrl + " --user=" + user + ":pw " + command;
    }

    private ActdctlRunner.Result actdctl(TestCluster.Host host, String user, String command) {
        return hosts.actdctl(line(host, user, command));
    }

    /** Returns the output of the last command. */
    private String succeeds(TestCluster.Host host, String user, String... commands) {
        var output = "";
        for (var command : commands) output = hosts.succeed(line(host, user, command));
        return output;
    }

    private String retry(TestCluster.Host host, String user, String command) {
        return hosts.retry(line(host, user, command));
    }

    private void isDenied(TestCluster.Host host, String user, String command) {
        var result = actdctl(host, user, command);
        assertNotEquals(0, result.exitCode(), result::toString);
        assertContains("permission denied", result.out() + result.err());
    }

    private static void assertSucceeded(String statusAndOutput) {
        assertTrue(statusAndOutput.startsWith("0 "), statusAndOutput);
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
