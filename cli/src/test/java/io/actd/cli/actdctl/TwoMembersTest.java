package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Member names and the loss of quorum. The name {@code db} is also a hexadecimal number. */
@Tag("slow")
class TwoMembersTest {
    private Map<String, String> peerUrls;
    private Actd m1;
    private Actd db;
    private ActdctlRunner tool;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        peerUrls = Map.of("m1", TestServer.peerUrl(), "db", TestServer.peerUrl());
        var other = new FutureTask<>(() -> start("db", directory));
        new Thread(other).start();
        m1 = start("m1", directory);
        db = other.get();
        tool = new ActdctlRunner(url(m1) + "," + url(db));
        assertEquals("OK\n", tool.run("put", "k", "v").out());
        assertEquals("k\nv\n", new ActdctlRunner(url(db)).run("get", "k").out()); // both have now applied the names
    }

    private Actd start(String name, Path directory) throws Exception {
        var cluster = "m1=" + peerUrls.get("m1") + ",db=" + peerUrls.get("db");
        var flags = MemberFlags.of(
                name, directory.resolve(name), "http://127.0.0.1:" + Ports.free(), peerUrls.get(name), cluster);
        flags.put("election-timeout", "2000"); // a leadership transfer must finish within it
        return Actd.start(flags);
    }

    @AfterEach
    void stop() {
        System.clearProperty("actd.screen");
        db.close();
        m1.close();
    }

    private static String url(Actd member) {
        return member.clientUrls().getFirst();
    }

    private String id(String name) {
        return tool.run("member", "list")
                .out()
                .lines()
                .filter(line -> line.contains(", " + name + ", "))
                .findFirst()
                .orElseThrow()
                .split(",", 2)[0];
    }

    @Test
    void memberName_standsForItsId() {
        var leader = m1.isLeader() ? "m1" : "db";
        var follower = m1.isLeader() ? "db" : "m1";
        var refused = new ActdctlRunner(url(m1.isLeader() ? db : m1)).run("move-leader", follower);
        assertTrue(refused.err().contains("Add the leader, " + leader + " (" + id(leader) + ")"), refused.err());
        assertEquals(
                new ActdctlRunner.Result(
                        0, "Leadership transferred from " + id(leader) + " to " + id(follower) + "\n", ""),
                tool.run("move-leader", follower));
        System.setProperty("actd.screen", "true");
        assertEquals(
                "The leader is now " + leader + " (" + id(leader) + ").\n",
                tool.run("move-leader", leader).err());

        assertTrue(tool.run("member", "update", "db", "--peer-urls", peerUrls.get("db"))
                .out()
                .contains(id("db") + " updated"));
        assertTrue(tool.run("member", "promote", "db").err().contains("can only promote a learner"));
        assertTrue(tool.run("member", "remove", "abc").err().contains("member not found"));
        var unknown = tool.run("member", "remove", "m9");
        assertEquals(128, unknown.exitCode());
        assertTrue(unknown.err().contains("expecting ID in Hex\nNo member has that name."), unknown.err());
        assertTrue(unknown.err().contains("m1 (" + id("m1") + ")"), unknown.err());
    }

    @Test
    void oneOfTwoStops_topShowsTheOtherAndErrorsNameTheMissingOne() {
        var viaOne = new ActdctlRunner(url(m1));
        var all = viaOne.run("top", "--clients", "--once");
        assertEquals(0, all.exitCode(), all.err());
        for (var row : List.of(
                "m1 +100% .* address:127.0.0.1", "db +100% .*", "m1 .*ms  address:127.0.0.1 Put k", "db .* Range k")) {
            assertTrue(all.out().lines().anyMatch(line -> line.matches(row)), all.out());
        }
        var missing = "db (" + id("db") + ") at " + url(db) + " is unreachable\n";
        db.close();
        var rest = viaOne.run("top", "--clients", "--once", "-w", "json");
        assertEquals(1, rest.exitCode());
        assertTrue(rest.out().contains("{\"member\":\"db\",\"error\":\"cannot reach"), rest.out());
        assertTrue(rest.out().contains("{\"client\":\"address:127.0.0.1\",\"share\":1.0,"), rest.out());

        assertErrorsWithoutQuorumName(missing);
    }

    private void assertErrorsWithoutQuorumName(String missing) {
        loseQuorum();
        var status = tool.run("cluster", "status");
        assertEquals(1, status.exitCode());
        assertTrue(status.out().startsWith("No quorum: 1 of 2 voters are reachable from m1"), status.out());

        var put = tool.run("put", "k", "v", "--command-timeout=200ms", "--dial-timeout=30s");
        assertEquals(1, put.exitCode());
        assertTrue(
                put.err()
                        .startsWith("Error: context deadline exceeded\n" + url(m1)
                                + " has no leader. A quorum needs 2 of the 2 voting members:\n"),
                put.err());
        assertTrue(put.err().contains(missing), put.err());
        assertTrue(new ActdctlRunner(url(m1))
                .run("endpoint", "health", "--command-timeout=200ms", "--dial-timeout=30s")
                .err()
                .contains(missing));
    }

    @Test
    void noQuorumForTheLogin_isReported() {
        tool.run("user", "add", "root:secret");
        assertEquals(0, tool.run("auth", "enable").exitCode());
        loseQuorum();
        var get = tool.run("get", "k", "--user", "root:secret", "--command-timeout=200ms", "--dial-timeout=30s");
        assertTrue(get.err().contains("\n" + url(m1) + " has no leader. A quorum needs"), get.err());
    }

    private void loseQuorum() {
        db.close();
        var metrics = HttpRequest.newBuilder(URI.create(url(m1) + "/metrics")).build();
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            Polling.await("m1 has no leader", Duration.ofSeconds(30), Duration.ofMillis(100), () -> Optional.of(
                            http.sendAsync(metrics, BodyHandlers.ofString())
                                    .join()
                                    .body())
                    .filter(text -> text.contains("\netcd_server_has_leader 0")));
        }
    }
}
