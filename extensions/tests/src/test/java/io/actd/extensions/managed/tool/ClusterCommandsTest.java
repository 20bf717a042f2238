package io.actd.extensions.managed.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.node.Actd;
import io.actd.protocol.ServerVersion;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator's commands on a managed cluster of the voters m1 to m3 and the replica m4. */
@Tag("slow")
class ClusterCommandsTest {
    private static final List<String> NAMES = List.of("m1", "m2", "m3", "m4");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final Map<String, String> peerUrls = new HashMap<>();
    private final Map<String, Actd> members = new ConcurrentHashMap<>();

    @BeforeEach
    void startCluster() throws Exception {
        Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(4));
        for (var name : NAMES) peerUrls.put(name, TestServer.peerUrl());
        for (var started : NAMES.stream().map(this::start).toList()) started.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        awaitStatus("m1", "Healthy: .* 3 of 3 voters are reachable, and 1 may still fail. 1 of 1 replicas");
    }

    @AfterEach
    void stop() {
        try (var threads = Executors.newCachedThreadPool()) {
            members.values().forEach(member -> threads.execute(member::close));
        }
    }

    @Test
    void etcdsMemberCommands_failOrDrain() throws Exception {
        assertFails("m1", "member add m5 --peer-urls http://127.0.0.1:1", "the membership is managed");
        assertFails("m4", "member promote m4", "the membership is managed");
        assertFails("m1", "member remove abc", "member not found");
        var leader = NAMES.stream()
                .filter(name -> members.get(name).isLeader())
                .findAny()
                .orElse("m1");

        var remaining = run(leader, "member remove -w json " + leader);

        assertFalse(remaining.contains('"' + leader + '"') || remaining.contains("isLearner"), remaining);
        assertEquals(Actd.Termination.Kind.REMOVED, awaitExit(leader));
    }

    @Test
    void pause_holdsDrainsAndAllowsManualChanges() throws Exception {
        assertTrue(run("m4", "cluster pause").contains("but paused"));
        assertFails("m1", "cluster drain m4", "paused: m4 will leave after");
        awaitStatus("m1", "m4 +replica +z +draining");
        run("m1", "cluster drain --cancel m4");
        // As in etcd, this fails until the voters have been connected for five seconds.
        var added = await(
                        () -> attempt("m2", "member add m5 --learner --peer-urls http://127.0.0.1:1")
                                .out(),
                        "added")
                .split(" +", 3)[1];
        run("m2", "member remove " + added);

        members.remove("m3").close();
        awaitStatus("m1", "leads(?s).*m3 +voter +z +unreachable");
        assertFails("m1", "member remove m2", "unhealthy cluster");
        assertFalse(run("m1", "cluster status").contains("Drained names"));
        run("m1", "member remove m3");
        awaitStatus("m1", "Degraded: .* 2 of 2 voters(?s).*Drained names: m3\n");

        run("m1", "cluster resume");
        awaitStatus("m1", "Healthy: .* 3 of 3 voters");
        await(() -> audit("m1"), "MembershipSet.*\"paused\":false");
    }

    @Test
    void settingsAndDrain_surviveARestartButNotARestore() throws Exception {
        try (var backup = new ContinuousBackup(url("m1"), "", directory.resolve("backup"))) {
            assertFails("m1", "cluster set --voters 4", "must be 3 or 5");
            assertFails("m1", "cluster set", "needs a setting");
            run("m1", "cluster set --leader-zone z --voter-grace-period 90s");
            var set = http(
                    "m1", "/v3/actd/membership/set", "{\"settings\":{\"voters\":3,\"replica_grace_millis\":7200000}}");
            assertTrue(set.contains("\"voters\":3,\"leader_zone\":\"z\""), set);
            drainM2();
            run("m1", "put k v");
            backup.awaitSaved();
            var peerUrl = TestServer.peerUrl();
            backup.restore(directory.resolve("copy"), peerUrl);
            members.put("copy", TestServer.start(directory.resolve("copy"), "http://127.0.0.1:0", peerUrl));
        }
        assertEquals("k\nv\n", run("copy", "get k"));
        awaitStatus("copy", "1 of 1 voters.*\nMembership is manual.\n\n");
        assertFails("copy", "cluster pause", "the membership is manual");

        members.remove("m3").close();
        start("m3").get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        awaitStatus("m3", "leader zone z, voter grace period 1m30s, replica grace period 2h0m0s.\nDrained names: m2");
    }

    /** Drains the only endpoint of the command, which moves its vote and is recorded. */
    private void drainM2() throws Exception {
        awaitStatus("m1", "m4 +replica +z +healthy +0 +" + Pattern.quote(ServerVersion.ACTD) + " +Up");
        assertFails("m1", "cluster drain m9", "member not found");

        assertEquals("Member m2 has left the cluster\n", run("m2", "cluster drain m2"));

        assertEquals(Actd.Termination.Kind.REMOVED, awaitExit("m2"));
        awaitStatus("m1", "promote +m4 +takes the vote of m2(?s).*remove +m2 +it was drained");
        await(
                () -> http("m1", "/metrics", null),
                "actd_cluster_changes_total.action=\"remove\",cause=\"drained\". 1\n");
        await(
                () -> http("m1", "/metrics", null),
                "actd_cluster_replicas 0(?s).*voters 3.*voters_connected 3.*voters_wanted 3");
        await(() -> audit("m1"), "\"action\":\"promote\",\"cause\":\"drained\",\"name\":\"m4\"");
        assertFails("m1", "cluster drain m3", "no replica would be left");
        assertFails("m1", "member remove m3", "no replica would be left");
        assertEquals("Member m2 has left the cluster\n", run("m1", "cluster drain m2"));
    }

    private Future<?> start(String name) {
        var flags =
                MemberFlags.of(name, directory.resolve(name), "http://127.0.0.1:" + Ports.free(), peerUrls.get(name));
        flags.remove("initial-cluster");
        flags.put("voters", "3");
        flags.put("initial-members", "m1,m2,m3");
        flags.put("discovery-peer-urls", String.join(",", peerUrls.values()));
        flags.put("peer-secret-file", directory.resolve("secret").toString());
        flags.put("zone", "z");
        flags.put("election-timeout", "3000"); // a leadership transfer must finish within it
        flags.put("audit-log", directory.resolve(name + ".audit").toString());
        var started = new FutureTask<>(() -> members.put(name, Actd.start(flags)));
        Thread.ofPlatform().daemon().start(started);
        return started;
    }

    private String url(String member) {
        return members.get(member).clientUrls().getFirst();
    }

    private ActdctlRunner.Result attempt(String member, String line) {
        return new ActdctlRunner(url(member)).run(line.split(" "));
    }

    private String run(String member, String line) {
        var result = attempt(member, line);
        assertEquals(0, result.exitCode(), result::toString);
        return result.out();
    }

    private void assertFails(String member, String line, String error) {
        var result = attempt(member, line);
        assertTrue(result.exitCode() != 0 && result.err().contains(error), result::toString);
    }

    private String audit(String member) throws IOException {
        return Files.readString(directory.resolve(member + ".audit"));
    }

    /** @param body null for a GET */
    private String http(String member, String path, String body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url(member) + path));
        if (body != null) request.POST(HttpRequest.BodyPublishers.ofString(body));
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }

    private Actd.Termination.Kind awaitExit(String member) throws Exception {
        return members.get(member)
                .terminated()
                .toCompletableFuture()
                .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .kind();
    }

    private void awaitStatus(String member, String regex) throws Exception {
        await(() -> attempt(member, "cluster status").out(), regex);
    }

    private static String await(Callable<String> source, String regex) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        var text = source.call();
        for (; !Pattern.compile(regex).matcher(text).find(); text = source.call()) {
            assertTrue(System.nanoTime() - deadline < 0, "no match for " + regex + " in:\n" + text);
            TimeUnit.MILLISECONDS.sleep(200);
        }
        return text;
    }
}
