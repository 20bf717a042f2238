package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.PeerTransport;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.HostProcess;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.wal.WalFailpoints;
import io.actd.protocol.extension.DiagnoseResponse;
import io.actd.protocol.extension.HistoryPosition;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Injects faults into real members, and waits for their findings. */
@Tag("slow")
class DoctorTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final Duration DELAY = Duration.ofMillis(300);

    @TempDir
    Path dir;

    private final int[] ports = Ports.free(6);
    private final Map<Integer, Node> nodes = new ConcurrentHashMap<>();
    private final Failpoints failpoints = new Failpoints();
    private final Map<String, String> flags = new HashMap<>();
    private final ActdctlRunner ctl = new ActdctlRunner(url(0));
    private String user = "";
    private volatile Predicate<PeerMessage> dropped = message -> false;
    private volatile Predicate<PeerMessage> delayed = message -> false;

    private final class FaultyTransport implements PeerTransport {
        private final PeerTransport peers;

        FaultyTransport(PeerTransport peers) {
            this.peers = peers;
        }

        @Override
        public void send(PeerMessage message) {
            if (delayed.test(message)) Clock.system().schedule(DELAY, () -> peers.send(message));
            else if (!dropped.test(message)) peers.send(message);
        }

        @Override
        public void members(Collection<PeerAddress> members) {
            peers.members(members);
        }

        @Override
        public void introduce(PeerAddress member) {
            peers.introduce(member);
        }

        @Override
        public void leader(long memberId) {
            peers.leader(memberId);
        }
    }

    private final class Host implements HostProcess, Clock {
        private final long skewMillis;

        Host(long skewMillis) {
            this.skewMillis = skewMillis;
        }

        @Override
        public PeerNetwork network(PeerNetwork network) {
            return (guardian, self, listener) -> new FaultyTransport(network.open(guardian, self, listener));
        }

        @Override
        public Config overrides() {
            return ConfigFactory.parseString("actd.sample-interval = 200 ms");
        }

        @Override
        public void onExit(NodeExit exit, String reason) {}

        @Override
        public Clock clock() {
            return this;
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long epochMillis() {
            return System.currentTimeMillis() + skewMillis;
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            Clock.system().schedule(delay, task);
        }
    }

    @AfterEach
    void stop() {
        nodes.values().forEach(Node::stop);
    }

    private String url(int index) {
        return "http://127.0.0.1:" + ports[index];
    }

    private void start(int count, Map<String, String> more) {
        flags.putAll(more);
        flags.put(
                "initial-cluster",
                IntStream.range(0, count)
                        .mapToObj(i -> "m" + i + "=" + url(3 + i))
                        .collect(Collectors.joining(",")));
        try (var threads = Executors.newCachedThreadPool()) {
            IntStream.range(0, count)
                    .mapToObj(i -> CompletableFuture.runAsync(() -> startMember(i), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    /** The clock of m2 is ahead. */
    private void startMember(int index) {
        var own = MemberFlags.of("m" + index, dir.resolve("m" + index), url(index), url(3 + index));
        own.putAll(flags);
        nodes.put(
                index,
                assertDoesNotThrow(
                        () -> Node.start(NodeConfig.parse(own), failpoints, new Host(index == 2 ? 30_000 : 0))));
    }

    private MemberApi member(int index) {
        return Objects.requireNonNull(nodes.get(index)).member();
    }

    private void stopMember(int index) {
        Objects.requireNonNull(nodes.remove(index)).stop();
    }

    private ActdctlRunner.Result run(String command) {
        return ctl.run((command + " --dial-timeout=60s --command-timeout=60s"
                        + (user.isEmpty() ? "" : " --user=" + user + ":pw"))
                .split(" "));
    }

    private void succeed(String command) {
        var result = run(command);
        assertEquals(0, result.exitCode(), command + ": " + result.err());
    }

    private String sees(String... texts) {
        return seesWhile(() -> {}, texts);
    }

    private String seesWhile(Runnable action, String... texts) {
        return awaitReport(action, out -> Stream.of(texts).allMatch(out::contains));
    }

    private void seesNo(String text) {
        awaitReport(() -> {}, out -> !out.contains(text) && !out.contains("[endpoint]"));
    }

    private String awaitReport(Runnable action, Predicate<String> condition) {
        var last = new AtomicReference<ActdctlRunner.Result>();
        return assertDoesNotThrow(
                () -> Polling.await("the report", TIMEOUT, INTERVAL, () -> {
                    action.run();
                    var result = run("doctor --events=1000");
                    last.set(result);
                    assertEquals(result.out().contains("No problems found.") ? 0 : 1, result.exitCode());
                    return Optional.of(result.out()).filter(condition);
                }),
                last::toString);
    }

    private String post(HttpClient http, String token, String path, String json) {
        var request = HttpRequest.newBuilder(URI.create(url(0) + "/v3/" + path))
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        if (!token.isEmpty()) request.header("Authorization", token);
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    @Test
    void noMember_reportsTheEndpoint() {
        var result = ctl.run("doctor", "-w", "json", "--dial-timeout=100ms");
        assertEquals(1, result.exitCode());
        assertTrue(result.out().contains("gives no diagnosis"), result.out());
    }

    @Test
    void staleBackup_isReportedUntilABackupRuns() throws Exception {
        start(1, Map.of());
        // A slow sync during the start counts for a minute.
        sees("No problems found.", "m0 started", "became the leader");
        member(0).events().history().backups().onReport(3_600_000);
        sees("[stale-backup]");
        try (var backup = new ContinuousBackup(url(0), "unused", dir.resolve("backup"))) {
            backup.awaitSaved();
            sees("A snapshot was downloaded");
            seesNo("[stale-backup]");
        }
    }

    @Test
    void slowDisk_becomesCriticalWhenASyncHangs() {
        start(1, Map.of());
        failpoints.arm(WalFailpoints.IN_SYNC, name -> LockSupport.parkNanos(DELAY.toNanos()));
        seesWhile(() -> run("put a b"), "WARNING: The disk of m0 is slow", "on average");
        var repaired = new CompletableFuture<Boolean>();
        failpoints.arm(WalFailpoints.IN_SYNC, name -> repaired.join());
        try {
            seesWhile(
                    () -> ctl.run("put", "a", "b", "--command-timeout=5s"),
                    "CRITICAL: The disk of m0 is slow",
                    "has not returned");
        } finally {
            repaired.complete(true);
        }
    }

    @Test
    void fullStore_suggestedCommandsRepairIt() {
        start(1, Map.of("quota-backend-bytes", "2000000"));
        var value = new byte[100_000];
        new Random(1).nextBytes(value);
        var report = seesWhile(
                () -> run("put a " + Base64.getEncoder().encodeToString(value)),
                "[store-full]",
                "[no-compaction]",
                "[alarm]",
                "NOSPACE was raised",
                "had reached the space quota");
        Pattern.compile("\\$ actdctl (.*)")
                .matcher(report)
                .results()
                .map(command -> command.group(1))
                .distinct()
                .forEach(this::succeed);
        List.of("[store-full]", "[no-compaction]", "[alarm]").forEach(this::seesNo);
        sees("was discarded", "NOSPACE was cleared");
    }

    @Test
    void nearlyFullHeap_isReported() {
        start(1, Map.of());
        var heap = member(0).memory().of(MemoryBudgets.Budget.STATE);
        heap.measureWith(() -> heap.limitBytes() / 100 * 85);
        sees("[heap-full]", "-Xmx");
    }

    @Test
    void flood_isSampledAndNamedOnlyToRoot() {
        start(1, Map.of("bcrypt-cost", "4"));
        for (var name : List.of("root", "mallory", "ann")) {
            succeed("user add " + name + ":pw");
            succeed("role add " + name);
            succeed("user grant-role " + name + " " + name);
        }
        succeed("quota set --role mallory --max-request-rate 1");
        succeed("auth enable");
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var token = post(http, "", "auth/authenticate", "{'name':'mallory','password':'pw'}")
                    .replaceFirst("(?s).*\"token\":\\s*\"([^\"]+).*", "$1");
            Runnable flood = () -> {
                for (int i = 0; i < 200; i++) post(http, token, "kv/range", "{'key':'YQ=='}");
            };
            user = "root";
            seesWhile(flood, "The client user:mallory floods m0");
            user = "ann";
            assertFalse(seesWhile(flood, "A client floods m0").contains("mallory"));
            user = "";
            sees("[endpoint]", "user name is empty");

            // JSON omits zeros.
            var fields =
                    List.of("requests_per_second", "rejections_per_second", "p99_seconds", "connections", "heap_bytes");
            Polling.await("samples with " + fields, TIMEOUT, INTERVAL, () -> {
                flood.run();
                return Optional.of(post(http, token, "actd/diagnose", "{'samples_after':{}}"))
                        .filter(json -> fields.stream().allMatch(json::contains));
            });
        }
    }

    @Test
    void etcd_isDiagnosedFromItsStatus() {
        var command = new ArrayList<>(List.of(Etcd.binary("etcd"), "--quota-backend-bytes=1"));
        command.addAll(MemberFlags.arguments(MemberFlags.of("m0", dir.resolve("m0"), url(0), url(3))));
        try (var etcd = new ExternalMember(command, Map.of(), dir.resolve("log"))) {
            etcd.awaitReady();
            seesWhile(() -> run("put a b"), "NOSPACE is active for m0", "[store-full]", "The server is etcd");
        }
    }

    @Test
    void shortLivedCertificateAndLargeReserve_areReported() throws Exception {
        new TestCa(dir, "ca.crt").issue("m0", "m0", Duration.ofMinutes(10), TestCa.keys("EC", 256), true, "127.0.0.1");
        start(
                1,
                Map.of(
                        "listen-client-urls",
                        url(0) + ",https://127.0.0.1:" + ports[1],
                        "cert-file",
                        dir.resolve("m0.crt").toString(),
                        "key-file",
                        dir.resolve("m0.key").toString(),
                        "disk-reserve-bytes",
                        Long.toString(dir.toFile().getUsableSpace() / 4 * 3)));
        sees("[certificate-expiry]", "--cert-file", "[disk-full]");
    }

    @Test
    void faultyNetwork_slowPeerAndElectionsAreExplained() {
        start(3, Map.of());
        sees("The clock of m2 differs");
        long slow = member(1).memberId();
        delayed = message -> message.from() == slow;
        sees("m1 responds slowly");
        delayed = message -> false;
        dropped = message -> nodes.values().stream()
                .map(Node::member)
                .filter(each -> each.status().isLeader())
                .anyMatch(leader -> leader.memberId() == message.from() || leader.memberId() == message.to());
        sees("[frequent-elections]", "stepped down", "it had lost its quorum");
        dropped = message -> false;
    }

    /** The steps are repeated, because an election may come between them. */
    @Test
    void membersStop_causesOutliveThemAndNoQuorumIsNeeded() {
        start(3, Map.of("election-timeout", "3000"));
        Polling.await("m0 has samples of m1, before any client asks", TIMEOUT, INTERVAL, () -> {
            var page = DiagnoseResponse.newBuilder();
            member(0).events().history().readSamples(HistoryPosition.getDefaultInstance(), page);
            return page.getSamplesList().stream()
                    .filter(sample -> sample.getMemberId() == member(1).memberId())
                    .findAny();
        });
        var all = new ActdctlRunner(url(0) + "," + url(1) + "," + url(2));
        Runnable leadAndStop = () -> {
            if (!nodes.containsKey(1)) startMember(1);
            all.run("move-leader", "m0");
            all.run("move-leader", "m1");
            stopMember(1);
        };
        seesWhile(leadAndStop, "because a client requested it", "m1 handed over, because it was shutting down");
        sees("m1 is unreachable", "actdctl member remove m1");
        stopMember(2);
        sees("[no-quorum]");
    }
}
