package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.multijvm.server.SharedCluster;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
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
 * §7).
 */
@Tag("slow")
class StartIT {
    private static final String HEALTHY = "{\"health\":\"true\",\"reason\":\"\"}200";
    private static final String LISTEN_CLIENT_URLS = "--listen-client-urls=";

    @RegisterExtension
    static final SharedCluster SEVERAL_URLS = new SharedCluster(StartIT::startWithSeveralUrls);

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
    void withoutQuorum_servesMetricsAndHealthButNotClients() {
        int metrics = Ports.free(1)[0];
        var url = "http://127.0.0.1:" + metrics;
        ServerConfig first = servers.configure(ServerUnderTest.underTest());
        ServerConfig second = servers.configure(ServerUnderTest.underTest());
        var cluster = "m1=" + first.peerUrl() + ",m2=" + second.peerUrl();
        var management = "http://127.0.0.1:" + Ports.free(1)[0];
        ServerProcess waiting = servers.launch(first.in(cluster, "m1", "--listen-metrics-urls", url));
        var why = "{\"health\":\"false\",\"reason\":\"waiting for other members:"
                + " bootstrapping needs all initial members: m2=";
        awaitResponse("says for whom it waits", () -> status(url + "/health").startsWith(why));
        var initialMembers = List.of(waiting, servers.launch(second.in(cluster, "m2")));
        initialMembers.forEach(ServerProcess::awaitReady);
        initialMembers.forEach(ServerProcess::kill9);
        ServerProcess alone = servers.launch(
                first.in(cluster, "m1", "--listen-metrics-urls", url, "--listen-management-urls", management));
        awaitResponse("metrics", () -> fetch(url + "/metrics").out().contains("\netcd_server_has_leader 0\n"));
        awaitResponse("management", () -> status(management + "/alive").equals("OK200"));
        assertTrue(status(management + "/ready").endsWith("500"));

        var unhealthy = "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}";
        awaitResponse("says why", () -> status(url + "/health").startsWith(unhealthy));
        assertEquals("ok\n200", status(url + "/livez"));
        assertTrue(status(url + "/version").endsWith("404"));
        alone.log().await("the client ports serve only", Await.TIMEOUT); // the status, see WithoutQuorumIT
        assertNotEquals(0, fetch(first.clientUrl() + "/version").exitCode());

        ServerProcess joined = servers.launch(second.in(cluster, "m2"));
        alone.awaitReady();
        joined.awaitReady();
        awaitResponse("ready", () -> status(url + "/readyz").equals("ok\n200"));
        awaitResponse("ready", () -> status(management + "/ready").equals("OK200"));
        var self = "\"selfNode\":\"pekko://actd@127.0.0.1:" + first.peerPort() + "\"";
        awaitResponse(
                "Pekko Cluster",
                () -> fetch(management + "/cluster/members").out().contains(self));
        awaitResponse("healthy", () -> status(url + "/health").equals(HEALTHY));

        // After losing its majority again the member is alive, but not ready (spec OP-73, OP-74).
        joined.kill9();
        awaitResponse("no leader", () -> status(url + "/health").endsWith("503"));
        assertEquals("ok\n200", status(url + "/livez"));
        assertEquals("OK200", status(management + "/alive"));
        assertTrue(status(management + "/ready").endsWith("500"));
        var ready = status(url + "/readyz?verbose");
        assertTrue(ready.contains("[+]serializable_read ok\n"), ready);
        assertTrue(ready.contains("[-]linearizable_read failed: "), ready);
        assertTrue(ready.endsWith("503"), ready);
        assertEquals("ok\n200", status(url + "/readyz/serializable_read"));

        ServerProcess again = servers.launch(second.in(cluster, "m2")); // another process on the same directory
        awaitResponse("ready again", () -> status(url + "/readyz").equals("ok\n200"));
        awaitResponse("healthy", () -> status(url + "/health").equals(HEALTHY));
        Members.awaitEqualHashes(List.of(alone, again));
    }

    /** A member needs no temporary files, so their directory may be read-only. */
    @ParameterizedTest
    @ValueSource(strings = {"auto", "rocksdb"})
    void killed_leavesNothingBehindAmongTheTemporaryFiles(String backend, @TempDir Path temporary) throws IOException {
        var options = Map.of("ACTD_JAVA_OPTS", "-Djava.io.tmpdir=" + temporary);
        var member = servers.launch(servers.configure(ServerUnderTest.underTest(), "--backend=" + backend)
                .withEnvironment(options));
        member.awaitReady();
        member.kill9();
        try (var left = Files.list(temporary)) {
            assertEquals(List.of(), left.toList());
        }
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

    // spec OP-35: the only member died before the voter added to it was started. Neither can start without the other.
    @Test
    void addedVoter_joinsMemberThatLacksQuorum() {
        ServerProcess first = servers.start();
        ServerConfig added = servers.configure(ServerUnderTest.underTest());
        var cluster = first.name() + "=" + first.config().peerUrl() + ",second=" + added.peerUrl();
        first.put("k", "v");
        try (EtcdClient client = first.connect()) {
            client.call(
                    ClusterGrpc.getMemberAddMethod(),
                    MemberAddRequest.newBuilder().addPeerURLs(added.peerUrl()).build());
        }
        first.kill9();
        first.relaunch();
        ServerProcess second = servers.launch(added.in(cluster, "second", "--initial-cluster-state", "existing"));
        first.awaitReady();
        second.awaitReady();
        assertEquals("v", second.get("k"));
        Members.awaitEqualHashes(List.of(first, second));
    }

    /** Each member listens on two client URLs and on two peer URLs, and advertises only its second peer URL. */
    private static Members<ServerProcess> startWithSeveralUrls(Servers owner) {
        List<ServerConfig> configs = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
            var config = owner.configure(ServerUnderTest.underTest()).in("", "m" + i);
            configs.add(config.at(
                    new ServerConfig.Address("127.0.0.1", config.clientPort(), config.peerPort(), Ports.free())));
        }
        var cluster = configs.stream()
                .map(config -> config.name() + "=" + advertisedPeerUrl(config))
                .collect(Collectors.joining(","));
        return Members.start(
                owner,
                configs.stream()
                        .map(config -> config.in(
                                cluster,
                                config.name(),
                                "--listen-peer-urls=http://127.0.0.1:" + config.peerPort() + "," + config.peerUrl(),
                                "--initial-advertise-peer-urls=" + advertisedPeerUrl(config),
                                LISTEN_CLIENT_URLS + config.clientUrl() + ",http://127.0.0.1:" + Ports.free()))
                        .toList());
    }

    private static String advertisedPeerUrl(ServerConfig config) {
        return "http://localhost:" + config.address().advertisedPeerPort();
    }

    // operations.md §2.1: listen-peer-urls is a list
    @Test
    void severalPeerUrls_allLeadToTheMember() {
        Members<ServerProcess> cluster = SEVERAL_URLS.members();
        cluster.member(0).put("replicated", "v");
        for (var member : cluster.members()) assertEquals("v", member.get("replicated"));
        cluster.awaitEqualHashes();
    }

    // operations.md §2.1: listen-client-urls is a list
    @Test
    void severalClientUrls_allServe() {
        var flag = SEVERAL_URLS.members().member(0).config().extraFlags().getLast();
        for (String url : flag.substring(LISTEN_CLIENT_URLS.length()).split(",", -1)) {
            try (EtcdClient client = EtcdClient.connect(url)) {
                Await.retry("a put at " + url, () -> client.put("url", url));
                var read = Await.retry("a read at " + url, () -> client.get("url"));
                assertEquals(url, read.getKvs(0).getValue().toStringUtf8());
            }
        }
    }

    // spec OP-32: a member that has a WAL does not bootstrap a new cluster
    @Test
    void existingDataDir_ignoresInitialClusterFlags() {
        ServerProcess first = servers.start();
        first.put("k", "v");
        assertEquals(ServerUnderTest.underTest().terminatedStatus(), first.terminate());
        var elsewhere = servers.configure(ServerUnderTest.underTest());
        ServerProcess again = servers.launch(first.config()
                .in(
                        "a=" + first.config().peerUrl() + ",b=" + elsewhere.peerUrl(),
                        "a",
                        "--initial-cluster-token=another"));
        again.awaitReady();
        assertEquals("v", again.get("k"));
        assertEquals(again.id(), again.awaitStatus().getLeader());
    }

    // spec OP-33: a name belongs to one member, so two processes with the same name cannot bootstrap a cluster
    @Test
    void duplicateMemberName_failsToStart() {
        ServerConfig one = servers.configure(ServerUnderTest.underTest());
        ServerConfig two = servers.configure(ServerUnderTest.underTest());
        var cluster = "m=" + one.peerUrl() + ",m=" + two.peerUrl();
        ServerProcess rejected = servers.launch(one.in(cluster, "m"));
        assertEquals(1, rejected.awaitExit());
        rejected.log().await("missing from --initial-advertise-peer-urls", Await.TIMEOUT);
        assertFalse(Files.exists(one.walDir()));
    }

    // spec OP-62
    @Test
    void allMembersStoppedTogether_restartWithData() {
        Members<ServerProcess> cluster = SEVERAL_URLS.members();
        cluster.member(0).put("k", "v");
        for (var member : cluster.members()) member.signal("TERM");
        for (var member : cluster.members()) {
            assertEquals(ServerUnderTest.underTest().terminatedStatus(), member.awaitExit());
        }
        for (var member : cluster.members()) member.relaunch();
        for (var member : cluster.members()) member.awaitReady();
        assertEquals("v", cluster.member(2).get("k"));
        cluster.awaitEqualHashes();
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
}
