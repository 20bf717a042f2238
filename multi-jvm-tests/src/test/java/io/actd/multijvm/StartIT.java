package io.actd.multijvm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the startup of members: where they listen, and which ports are open before they are ready (operations.md §5,
 * §7). A member that restarts without a quorum serves the status, and stays unusable for etcd's clients (spec MD-7, ADR
 * 21).
 */
@Tag("slow")
class StartIT {
    private static final String HEALTHY = "{\"health\":\"true\",\"reason\":\"\"}200";
    private static final String ACTDCTL = "../bin/actdctl";

    @RegisterExtension
    final Servers servers = new Servers();

    @BeforeEach
    void assumeActd() {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD,
                "etcd 3.4 has neither these lines nor these paths");
    }

    // spec OP-30: a member that waits for a majority shows its metrics and health, but serves no clients yet
    @Test
    void twoMembersStartAndStop_serveClientsOnlyWithAQuorum(@TempDir Path temporary) throws Exception {
        var url = "http://127.0.0.1:" + Ports.free();
        var management = "http://127.0.0.1:" + Ports.free();
        var otherClientUrl = "http://127.0.0.1:" + Ports.free();
        var otherPeerUrl = "http://localhost:" + Ports.free();
        var options = JavaOptions.environment("-Djava.io.tmpdir=" + temporary);
        ServerConfig first = servers.configure(ServerUnderTest.ACTD).withEnvironment(options);
        ServerConfig second = servers.configure(ServerUnderTest.ACTD).withEnvironment(options);
        var cluster = "m1=" + first.peerUrl() + ",m2=" + otherPeerUrl;

        ServerProcess m1 = servers.launch(first.in(cluster, "m1", "--listen-metrics-urls", url));
        var why = "{\"health\":\"false\",\"reason\":\"waiting for other members:"
                + " bootstrapping needs all initial members: m2=";
        awaitResponse("says for whom it waits", () -> status(url + "/health").startsWith(why));
        // operations.md §2.1: the URLs to listen on are lists. Only the second peer URL is advertised.
        ServerProcess m2 = servers.launch(second.in(
                cluster,
                "m2",
                "--backend=rocksdb",
                "--listen-peer-urls=" + second.peerUrl() + "," + otherPeerUrl.replace("localhost", "127.0.0.1"),
                "--initial-advertise-peer-urls=" + otherPeerUrl,
                "--listen-client-urls=" + second.clientUrl() + "," + otherClientUrl));
        var members = List.of(m1, m2);
        members.forEach(ServerProcess::awaitReady);
        try (var client = EtcdClient.connect(otherClientUrl)) {
            Await.retry("a put at the second URL", () -> client.put("kept", "v"));
        }

        for (var member : members) member.signal("TERM"); // spec OP-62
        for (var member : members) assertEquals(0, member.awaitExit());
        // spec OP-32: a member that has a WAL ignores the flags for a new cluster
        m1.relaunch(first.in(
                "m1=" + first.peerUrl() + ",other=http://127.0.0.1:" + Ports.free(),
                "m1",
                "--initial-cluster-token=another",
                "--listen-metrics-urls=" + url,
                "--listen-management-urls=" + management));
        var healthy = servers.launch(servers.configure(ServerUnderTest.ACTD));
        assertWaitsForQuorum(m1, url, management);
        assertClientsUseOtherEndpoint(m1, healthy.awaitReady());
        healthy.kill9();

        m2.relaunch();
        members.forEach(ServerProcess::awaitReady);
        assertReady(m1, url, management);
        for (var member : members) assertEquals("v", member.get("kept"));
        Members.awaitEqualHashes(members);

        m2.kill9();
        assertAliveButNotReady(url, management);

        // A member needs no temporary files with either engine, so their directory may be read-only.
        m1.kill9();
        try (var left = Files.list(temporary)) {
            assertEquals(List.of(), left.toList());
        }
    }

    private static void assertWaitsForQuorum(ServerProcess alone, String url, String management) {
        awaitResponse("metrics", () -> fetch(url + "/metrics").out().contains("\netcd_server_has_leader 0\n"));
        awaitResponse("management", () -> status(management + "/alive").equals("OK200"));
        assertTrue(status(management + "/ready").endsWith("500"));

        var unhealthy = "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}";
        awaitResponse("says why", () -> status(url + "/health").startsWith(unhealthy));
        assertEquals("ok\n200", status(url + "/livez"));
        assertTrue(status(url + "/version").endsWith("404"));
        alone.log().await("the client ports serve only", Await.TIMEOUT);
        assertNotEquals(0, fetch(alone.config().clientUrl() + "/version").exitCode());
    }

    /** To a client, a member of another cluster looks like the majority from which this member is partitioned. */
    private static void assertClientsUseOtherEndpoint(ServerProcess alone, ServerProcess healthy) throws Exception {
        var etcdctl = Etcd.binary("etcdctl");
        var endpoints = alone.endpoint() + "," + healthy.endpoint();

        for (int i = 0; i < TestSize.of(6, 20); i++) {
            assertEquals("OK\n", run(etcdctl, endpoints, "put k v").all());
        }
        assertEquals("OK\n", run(ACTDCTL, endpoints, "put k v").all());
        assertPrints("Healthy: default leads", run(ACTDCTL, endpoints, "cluster status"));
        var key = ByteSequence.from("k", UTF_8);
        for (var policy : List.of("round_robin", "pick_first")) {
            try (var jetcd = Client.builder()
                    .endpoints("http://" + alone.endpoint(), "http://" + healthy.endpoint())
                    .loadBalancerPolicy(policy)
                    .retryMaxAttempts(0)
                    .build()) {
                for (int i = 0; i < TestSize.of(6, 20); i++) {
                    jetcd.getKVClient().put(key, key).get(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                }
            }
        }
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            for (var path : List.of("/", "/version", "/health", "/v3/kv/range", "/ui/../version")) {
                var request = HttpRequest.newBuilder(URI.create("http://" + alone.endpoint() + path))
                        .build();
                assertThrows(IOException.class, () -> http.send(request, HttpResponse.BodyHandlers.discarding()), path);
            }
        }

        assertPrints("No quorum: 1 of 2", run(ACTDCTL, alone.endpoint(), "cluster status"));
        assertPrints("actdctl doctor", run(ACTDCTL, alone.endpoint(), "get k --consistency=s"));
    }

    private static void assertReady(ServerProcess member, String url, String management) {
        awaitResponse("ready", () -> status(url + "/readyz").equals("ok\n200"));
        awaitResponse("ready", () -> status(management + "/ready").equals("OK200"));
        var self = "\"selfNode\":\"pekko://actd@127.0.0.1:" + member.config().peerPort() + "\"";
        awaitResponse(
                "Pekko Cluster",
                () -> fetch(management + "/cluster/members").out().contains(self));
        awaitResponse("healthy", () -> status(url + "/health").equals(HEALTHY));
    }

    // spec OP-73, OP-74: the member has lost its majority while it ran
    private static void assertAliveButNotReady(String url, String management) {
        awaitResponse("no leader", () -> status(url + "/health").endsWith("503"));
        assertEquals("ok\n200", status(url + "/livez"));
        assertEquals("OK200", status(management + "/alive"));
        assertTrue(status(management + "/ready").endsWith("500"));
        var ready = status(url + "/readyz?verbose");
        assertTrue(ready.contains("[+]serializable_read ok\n"), ready);
        assertTrue(ready.contains("[-]linearizable_read failed: "), ready);
        assertTrue(ready.endsWith("503"), ready);
        assertEquals("ok\n200", status(url + "/readyz/serializable_read"));
    }

    /** Runs a script in {@code dir}. {@code $word} is "données", whatever the locale of this JVM. */
    private static String shell(Path dir, String script) {
        var prelude = "bin=$PWD/../bin; cd \"$0\"; word=$(printf 'donn\\303\\251es'); ";
        return ExternalCommand.run(List.of("sh", "-c", prelude + script, dir.toString()), Map.of(), "")
                .all();
    }

    @ParameterizedTest
    @ValueSource(strings = {"LC_ALL=C", "LC_ALL= LC_CTYPE= LANG=xx_XX.UTF-8"})
    void nonAsciiTextWithoutUtf8Locale_isDecoded(String locale, @TempDir Path dir) {
        // The start ends with an error that quotes a variable, in a log file that an argument names.
        var output = shell(dir, "export " + locale + """
                ; ETCD_AUTO_COMPACTION_MODE=$word "$bin/actd" --log-outputs=$word 2>/dev/null
                grep -c "unknown auto-compaction-mode ..$word" $word
                rm $word
                "$bin/actdutl" snapshot status $word 2>&1 | grep -c "$word: no such file"
                """);
        assertEquals("1\n1\n", output);
    }

    @Test // spec OP-87
    void journalOutput_hasPrioritiesOnlyIfStderrIsTheJournal(@TempDir Path dir) {
        var output = shell(dir, """
                touch journal; export JOURNAL_STREAM=$(stat -c %d:%i journal)
                for stderr in journal other; do
                    "$bin/actd" --log-outputs=systemd/journal --election-timeout=1 2>$stderr
                    tail -n 1 $stderr | cut -d , -f 1
                done
                """);
        assertEquals("<4>{\"level\":\"warn\"\n{\"level\":\"warn\"\n", output);
    }

    /** Polls slowly, because each request starts a process. */
    private static void awaitResponse(String what, BooleanSupplier isExpected) {
        Await.pollSlowly(what, () -> Optional.of(what).filter(any -> isExpected.getAsBoolean()));
    }

    private static ExternalCommand.Result fetch(String url) {
        return ExternalCommand.run(List.of("curl", "-sS", url), Map.of(), "");
    }

    /** The body, followed by the status code. */
    private static String status(String url) {
        return ExternalCommand.run(List.of("curl", "-sS", "-w", "%{http_code}", url), Map.of(), "")
                .out();
    }

    private static ExternalCommand.Result run(String tool, String endpoints, String command) {
        var line = new ArrayList<>(List.of(tool, "--endpoints=" + endpoints));
        line.addAll(List.of(command.split(" ")));
        return ExternalCommand.run(line, Map.of(), "");
    }

    private static void assertPrints(String text, ExternalCommand.Result result) {
        assertTrue(result.all().contains(text), result.all());
    }
}
