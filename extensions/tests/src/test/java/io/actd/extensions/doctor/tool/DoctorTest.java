package io.actd.extensions.doctor.tool;

import static io.actd.cli.actdctl.TestCluster.DELAY;
import static io.actd.cli.actdctl.TestCluster.INTERVAL;
import static io.actd.cli.actdctl.TestCluster.TIMEOUT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.peer.PeerMessage;
import io.actd.cli.actdctl.TestCluster;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.extensions.timeline.Timeline;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.DiagnoseResponse;
import io.actd.protocol.extension.HistoryPosition;
import io.actd.raft.Message;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Produces each incident that doctor knows in real members, runs the advised commands, and checks that they help. Where
 * the advice is in prose, or its command would change the machine, the test removes the cause itself.
 */
@Tag("slow")
class DoctorTest {
    @TempDir
    Path dir;

    private TestCluster cluster;
    private String login = "";

    /** The values for the words in capitals in commands. */
    private final Map<String, String> placeholders = new HashMap<>();

    @BeforeEach
    void create() {
        cluster = new TestCluster(dir);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private TestCluster.Host m(int number) {
        return cluster.host(number);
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
        var result = TestCluster.await(
                () -> {
                    action.run();
                    return cluster.actdctl("doctor --events=1000" + login);
                },
                report -> condition.test(report.out()));
        assertEquals(result.out().contains("No problems found.") ? 0 : 1, result.exitCode());
        return result.out();
    }

    /**
     * Runs the commands of the first finding of a check.
     *
     * @param notRun the beginnings of the commands that cannot run within a test
     */
    private void follow(String check, String report, String... notRun) {
        assertTrue(report.contains("[" + check + "]\n"), report);
        var finding = report.split("\\[" + check + "]\n", -1)[1].split("\n\n", -1)[0];
        var commands = new ArrayList<>(Pattern.compile("(?m)^ +\\$ (.*)")
                .matcher(finding)
                .results()
                .map(line -> line.group(1))
                .toList());
        for (var beginning : notRun) assertTrue(commands.removeIf(command -> command.startsWith(beginning)), finding);
        for (var command : commands) {
            for (var word : placeholders.entrySet()) command = command.replace(word.getKey(), word.getValue());
            if (command.startsWith("actdctl ")) cluster.retry(command.substring("actdctl ".length()) + login);
            else if (command.startsWith("actd FLAGS ")) restartAll(TestCluster.flags(TestCluster.words(command)));
            else TestCluster.execute(TestCluster.words(command));
        }
    }

    private void restartAll(Map<String, String> flags) {
        var members = cluster.running();
        cluster.close();
        TestCluster.start(members, flags);
    }

    /** Puts the keys {@code PREFIX00000} and so on, each in its own log entry. */
    private void fill(String prefix, int count) {
        var settings = new RpcClient.Settings(
                List.of(URI.create(m(1).clientUrl)),
                new TlsOptions(null, null, null, false),
                TIMEOUT,
                TIMEOUT,
                "",
                "",
                "");
        try (var client = new RpcClient(settings)) {
            client.callMany(
                    KVGrpc.getPutMethod(),
                    i -> PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("%s%05d".formatted(prefix, i)))
                            .build(),
                    count,
                    200);
        }
    }

    private Runnable putLargeValue() {
        var value = new byte[100_000];
        new Random(1).nextBytes(value);
        return () -> cluster.actdctl("put a " + Base64.getEncoder().encodeToString(value));
    }

    private String post(HttpClient http, String token, String path, String json) {
        var request = HttpRequest.newBuilder(URI.create(m(1).clientUrl + "/v3/" + path))
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        if (!token.isEmpty()) request.header("Authorization", token);
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    private static Set<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void everyCheck_isDocumentedAndFollowedHere() throws IOException {
        var sources = new StringBuilder(
                Files.readString(Path.of("../src/main/java/io/actd/extensions/doctor/tool/DoctorCommand.java")));
        try (var files = Files.newDirectoryStream(Path.of("../src/main/java/io/actd/extensions/doctor"), "*.java")) {
            for (var file : files) sources.append(Files.readString(file));
        }
        var checks = find("(?:found\\.add|setCheck)\\(\\s*\"([a-z-]+)\"", sources.toString());
        var table = Files.readString(Path.of("../../docs/operations/troubleshooting.md"))
                .split("\n## ", -1)[1];
        assertEquals(checks, find("(?m)(?<=^\\| |`, )`([a-z-]+)`", table));
        checks.removeIf(check -> check.startsWith("standby-")); // the tests of the standby cover these
        assertEquals(
                checks,
                find(
                        "follow\\(\\s*\"([a-z-]+)\"",
                        Files.readString(Path.of("src/test/java/io/actd/extensions/doctor/tool/DoctorTest.java"))));
    }

    @Test
    void noMember_reportsTheEndpoint() {
        var result = cluster.actdctl("doctor --dial-timeout=100ms --endpoints " + m(1).clientUrl);
        assertEquals(1, result.exitCode());
        follow("endpoint", result.out());
        cluster.start(1, Map.of());
        seesNo("[endpoint]");
    }

    @Test
    void lostValue_isReportedUntilItsKeyIsWrittenAndCompacted() throws IOException {
        cluster.start(1, Map.of());
        cluster.retry("put k " + "v".repeat(1000));
        m(1).stop();
        var blobs = m(1).dataDir.resolve("member/snap/db-0000000000000000/blobs/0000000000000001.blob");
        var content = Files.readAllBytes(blobs);
        content[content.length / 2] ^= 1;
        Files.write(blobs, content);
        TestCluster.start(List.of(m(1)), Map.of());
        follow("damaged-records", sees("Without an intact copy on any member: 1"));
        cluster.retry("put k again");
        cluster.retry("compaction --physical " + m(1).member().state().store().revision());
        follow("recent-damage", sees("m1 has had damaged data"), "dmesg");
    }

    @Test
    void staleBackup_isReportedUntilABackupRuns() throws Exception {
        cluster.start(1, Map.of());
        // A slow sync during the start counts for a minute.
        sees("No problems found.", "m1 started", "became the leader");
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            post(http, "", "actd/log", "{'backup_age_millis':3600000}");
        }
        follow("stale-backup", sees("[stale-backup]"), "actdctl backup run DESTINATION");
        try (var backup = new ContinuousBackup(m(1).clientUrl, "unused", dir.resolve("backup"))) {
            backup.awaitSaved();
            sees("A snapshot was downloaded");
            seesNo("[stale-backup]");
        }
    }

    @Test
    void slowDisk_leaderIsMovedAndAHangingSyncIsCritical() {
        cluster.start(3, Map.of("election-timeout", "3000", "avoid-slow-members", "false"));
        var slow = m(1).failpoints;
        slow.arm("wal-in-sync", name -> LockSupport.parkNanos(DELAY.toNanos()));
        Runnable leadAndWrite = () -> {
            cluster.actdctl("move-leader m1");
            cluster.actdctl("put a b");
        };
        follow(
                "slow-disk",
                seesWhile(leadAndWrite, "WARNING: The disk of m1 is slow", "on average", "move-leader"),
                "iostat");
        assertFalse(cluster.succeed("cluster status").contains("m1 leads"));

        var repaired = new CompletableFuture<Boolean>();
        slow.arm("wal-in-sync", name -> repaired.join());
        try {
            seesWhile(
                    () -> cluster.actdctl("put a b --command-timeout=5s --endpoints " + m(2).clientUrl),
                    "CRITICAL: The disk of m1 is slow",
                    "has not returned");
        } finally {
            repaired.complete(true);
        }
    }

    @Test
    void hangingStore_handoverAndDegradationAreReported() {
        cluster.start(3, Map.of("election-timeout", "3000"));
        cluster.retry("move-leader m1");
        var repaired = new CompletableFuture<Boolean>();
        m(1).failpoints.arm("backend-before-flush", name -> repaired.join());
        try {
            var report = seesWhile(
                    () -> cluster.actdctl("put a b --endpoints " + m(2).clientUrl),
                    "[slow-leader]",
                    "its store was slow",
                    "[degraded-member]");
            follow("slow-leader", report);
            follow("degraded-member", report, "vmstat", "iostat");
        } finally {
            repaired.complete(true);
        }
        seesNo("[degraded-member]");
    }

    @Test
    void massDelete_isUndoneAlthoughTheHistoryIsLongAndTheStoreIsFull() {
        cluster.start(1, Map.of("quota-backend-bytes", "4000000"));
        fill("jobs/", 1000);
        fill("jobs/", 1000);
        seesWhile(putLargeValue(), "[no-compaction]");
        cluster.succeed("del --prefix jobs/");
        var report = sees("1000 keys were deleted under jobs/ [mass-delete]");
        assertFalse(report.contains("[no-compaction]"), report);

        restartAll(Map.of());
        follow("store-full", seesWhile(putLargeValue(), "[store-full]"));
        cluster.succeed("put jobs/later kept");
        follow("mass-delete", sees("[mass-delete]"));
        assertEquals("1", cluster.succeed("del jobs/later").strip());
        assertTrue(cluster.succeed("get --prefix jobs/ --count-only -w fields").contains("\"Count\" : 1000"));
        seesNo("[mass-delete]");
    }

    @Test
    void fullStore_acceptsWritesAgain() {
        cluster.start(1, Map.of("quota-backend-bytes", "2000000"));
        follow("no-compaction", seesWhile(putLargeValue(), "[no-compaction]"));
        var report = seesWhile(
                putLargeValue(), "[store-full]", "[alarm]", "NOSPACE was raised", "had reached the space quota");
        assertFalse(report.contains("[no-compaction]"), report);
        follow("alarm", report);
        List.of("[store-full]", "[alarm]").forEach(this::seesNo);
        sees("was discarded", "NOSPACE was cleared");
        cluster.succeed("put a b");
    }

    @Test
    void corruptAlarmOfTheOnlyMember_isNamedAndDisarmed() {
        cluster.start(1, Map.of());
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            post(
                    http,
                    "",
                    "maintenance/alarm",
                    "{'action':'ACTIVATE','alarm':'CORRUPT','memberID':'%s'}"
                            .formatted(Long.toUnsignedString(m(1).member().memberId())));
        }
        follow("alarm", sees("Alarm CORRUPT blocks all writes", "inherited"));
        seesNo("[alarm]");
    }

    @Test
    void nearlyFullHeap_isFreedByTheCompaction() {
        cluster.start(1, Map.of());
        fill("a", 1);
        fill("a", 1);
        var store = m(1).member().state().store();
        var heap = m(1).member().memory().of(MemoryBudgets.Budget.STATE);
        heap.measureWith(() -> store.space().recordCount() > store.keyCount() ? heap.limitBytes() / 100 * 85 : 0);
        follow("heap-full", sees("[heap-full]", "ACTD_JAVA_OPTS=-Xmx"));
        seesNo("[heap-full]");
    }

    @Test
    void flood_isSampledAndNamedOnlyToRoot() {
        cluster.start(1, Map.of("bcrypt-cost", "4"));
        for (var name : List.of("root", "mallory", "ann")) {
            cluster.succeed("user add " + name + ":pw");
            cluster.succeed("role add " + name);
            cluster.succeed("user grant-role " + name + " " + name);
        }
        cluster.succeed("quota set --role mallory --max-request-rate 2");
        cluster.succeed("auth enable");
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var token = post(http, "", "auth/authenticate", "{'name':'mallory','password':'pw'}")
                    .replaceFirst("(?s).*\"token\":\\s*\"([^\"]+).*", "$1");
            Runnable flood = () -> {
                for (int i = 0; i < 200; i++) post(http, token, "kv/range", "{'key':'YQ=='}");
            };
            login = " --user=ann:pw";
            assertFalse(seesWhile(flood, "A client floods m1").contains("mallory"));
            login = "";
            sees("[endpoint]", "user name is empty");

            // JSON omits zeros.
            var fields =
                    List.of("requests_per_second", "rejections_per_second", "p99_seconds", "connections", "heap_bytes");
            Polling.await("samples with " + fields, TIMEOUT, INTERVAL, () -> {
                flood.run();
                return Optional.of(post(http, token, "actd/diagnose", "{'samples_after':{}}"))
                        .filter(json -> fields.stream().allMatch(json::contains));
            });

            login = " --user=root:pw";
            placeholders.putAll(Map.of("ROLE", "mallory", "RATE", "1"));
            follow("client-flood", seesWhile(flood, "The client user:mallory floods m1"));
            m(1).skippedTime = Duration.ofMinutes(1);
            seesNo("[client-flood]");
        }
    }

    @Test
    void serverIsEtcd_doctorAndTopSayThatTheyNeedActd() {
        var command = new ArrayList<>(List.of(Etcd.binary("etcd")));
        command.addAll(MemberFlags.arguments(m(1).flags));
        try (var etcd = new ExternalMember(command, Map.of(), dir.resolve("log"))) {
            etcd.awaitReady();
            for (var line : List.of("doctor", "top --once", "top --clients --once")) {
                var result = cluster.actdctl(line + " --endpoints " + m(1).clientUrl);
                assertEquals(1, result.exitCode(), line);
                assertEquals("", result.out(), line);
                assertTrue(result.err().contains("this command needs actd, but the server is etcd"), result::toString);
            }
        }
    }

    @Test
    void shortLivedCertificateAndLargeReserve_areReportedUntilTheyAreReplaced() {
        var ca = new TestCa(dir, "ca.crt");
        var keys = TestCa.keys("EC", 256);
        ca.issue("old", "m1", Duration.ofMinutes(10), keys, true, "127.0.0.1");
        ca.issue("new", "m1", Duration.ofDays(365), keys, true, "127.0.0.1");
        placeholders.putAll(Map.of("CERT_FILE", dir + "/old.crt", "RENEWED_FILE", dir + "/new.crt"));
        cluster.start(
                1,
                Map.of(
                        "listen-client-urls", m(1).clientUrl + ",https://127.0.0.1:" + Ports.free(),
                        "cert-file", dir + "/old.crt",
                        "key-file", dir + "/old.key",
                        "disk-reserve-bytes", Long.toString(dir.toFile().getUsableSpace() / 4 * 3)));
        follow("certificate-expiry", sees("[certificate-expiry]", "--cert-file"));
        seesNo("[certificate-expiry]");
        follow("disk-full", sees("[disk-full]"));
        restartAll(Map.of("disk-reserve-bytes", "1000000"));
        seesNo("[disk-full]");
    }

    @Test
    void outdatedRevocationList_isReportedUntilItIsReplaced() {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("m1", "m1", "127.0.0.1");
        var now = Instant.now();
        ca.revoke("old.crl", 99, now.minus(Duration.ofDays(8)), now.minus(Duration.ofDays(1)));
        ca.revoke("new.crl", 99, now, now.plus(Duration.ofDays(7)));
        placeholders.putAll(Map.of("CLIENT_CRL_FILE", dir + "/old.crl", "RENEWED_FILE", dir + "/new.crl"));
        cluster.start(
                1,
                Map.of(
                        "listen-client-urls", m(1).clientUrl + ",https://127.0.0.1:" + Ports.free(),
                        "cert-file", dir + "/m1.crt",
                        "key-file", dir + "/m1.key",
                        "trusted-ca-file", dir + "/ca.crt",
                        "client-crl-file", dir + "/old.crl"));
        follow("crl-expiry", sees("[crl-expiry]", "is outdated", "--client-crl-file"));
        seesNo("[crl-expiry]");
    }

    @Test
    void keyFilesAreLostWhileAMemberRuns_areReportedUntilTheyAreBack() throws IOException {
        new TestCa(dir, "ca.crt").issue("m1", "m1", "127.0.0.1");
        Files.writeString(dir.resolve("password"), "secret");
        login = " --user=root:secret";
        cluster.start(
                1,
                Map.of(
                        "listen-client-urls", m(1).clientUrl + ",https://127.0.0.1:" + Ports.free(),
                        "cert-file", dir + "/m1.crt",
                        "key-file", dir + "/m1.key",
                        "root-password-file", dir + "/password"));
        var files = List.of("m1.key", "password");
        for (var file : files) Files.move(dir.resolve(file), dir.resolve(file + ".moved"));
        follow("key-file", sees("[key-file]", "m1.key: no such file", "--root-password-file"));
        for (var file : files) Files.move(dir.resolve(file + ".moved"), dir.resolve(file));
        seesNo("[key-file]");
    }

    /** Starts a source that has TLS, but needs no client certificate. Returns its URL. */
    private String startOpenSource(TestCluster source) throws IOException {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("source", "source", "127.0.0.1");
        ca.issue("own", "root", Duration.ofMinutes(10), TestCa.keys("EC", 256), true);
        var url = "https://127.0.0.1:" + Ports.free();
        source.start(
                1,
                Map.of(
                        "listen-client-urls",
                        url,
                        "advertise-client-urls",
                        url,
                        "cert-file",
                        dir + "/source.crt",
                        "key-file",
                        dir + "/source.key"));
        return url;
    }

    /** Starts a standby that has a client certificate and open ports, and waits until it serves. */
    private void startStandby(String sourceUrl) {
        cluster.start(
                1,
                Map.of(
                        "standby-of", sourceUrl,
                        "standby-cacert", dir + "/ca.crt",
                        "standby-cert", dir + "/own.crt",
                        "standby-key", dir + "/own.key"));
        cluster.retry("get a");
    }

    @Test
    void sourceDropsNewConnectionsWhileItStops_standbyIsNotExposedAndTakesOver() throws IOException {
        var open = Optional.of(new TcpProxy.Route(new TcpProxy.Link(), new TcpProxy.Link()));
        var stopping = new AtomicBoolean();
        var dropped = new AtomicInteger();
        Function<Socket, Optional<TcpProxy.Route>> router =
                socket -> stopping.get() && dropped.incrementAndGet() > 0 ? Optional.empty() : open;
        try (var source = new TestCluster(dir.resolve("source"));
                var proxy = new TcpProxy(startOpenSource(source), router)) {
            startStandby(proxy.url().replace("http:", "https:"));
            stopping.set(true);
            // A check opens at most four connections, so a whole one has ended by the time of the ninth.
            TestCluster.await(() -> cluster.actdctl("standby status"), status -> dropped.get() > 8);
            cluster.succeed("get a");
        }
        cluster.retry("standby promote --force");
    }

    @Test
    void filesOfAStandby_areReportedUntilItHasFinished() throws IOException {
        try (var source = new TestCluster(dir.resolve("source"))) {
            startStandby(startOpenSource(source));
            sees("[certificate-expiry]", "--standby-cert", "CN=root");
            Files.move(dir.resolve("own.key"), dir.resolve("moved.key"));
            sees("[key-file]", "--standby-key", "own.key: no such file");
            Files.move(dir.resolve("moved.key"), dir.resolve("own.key"));
            cluster.retry("standby status");
        }
        cluster.retry("standby promote --force");
        cluster.retry("standby finish");
        Files.delete(dir.resolve("own.key"));
        sees("No problems found.");
    }

    @Test
    void distantMemberWithAWrongClock_needsLongerTimeouts() {
        m(3).clockSkew = Duration.ofSeconds(30);
        cluster.start(3, Map.of());
        follow("clock-skew", sees("The clock of m3 differs"), "timedatectl");
        m(3).clockSkew = Duration.ZERO;
        seesNo("[clock-skew]");

        long distant = m(2).member().memberId();
        cluster.delayed = message -> message.from() == distant;
        follow("slow-peer", sees("m2 responds slowly"));
        awaitReport(() -> {}, out -> out.contains("m2 started") && !out.contains("-peer]"));
    }

    @Test
    void leadersKeepFailing_electionsAreExplained() {
        cluster.start(3, Map.of());
        var members = cluster.running().stream().map(TestCluster.Host::member).toList();
        cluster.dropped = message -> members.stream()
                .filter(each -> each.status().isLeader())
                .anyMatch(leader -> leader.memberId() == message.from() || leader.memberId() == message.to());
        var report = sees("[frequent-elections]", "stepped down", "it had lost its quorum");
        cluster.dropped = message -> message instanceof PeerMessage.Raft;
        follow("no-leader", sees("[no-leader]"));
        cluster.dropped = message -> false;
        seesNo("[no-leader]");
        follow("frequent-elections", report);
        assertEquals("2000", m(1).flags.get("election-timeout"));
        seesNo("[frequent-elections]");
    }

    @Test
    void memberGetsNoEntries_lagsUntilItDoes() {
        cluster.start(3, Map.of("election-timeout", "3000", "avoid-slow-members", "false"));
        cluster.retry("move-leader m1");
        long behind = m(3).member().memberId();
        cluster.dropped =
                message -> message.to() == behind && message instanceof PeerMessage.Raft(Message.AppendEntries ignored);
        fill("k", 10_001);
        follow("lagging-peer", sees("m3 lags behind"));
        cluster.dropped = message -> false;
        seesNo("[lagging-peer]");
    }

    /** The steps are repeated, because an election may come between them. */
    @Test
    void membersStop_causesOutliveThemAndTheDeadOneIsRemoved() {
        cluster.start(3, Map.of("election-timeout", "3000"));
        Polling.await("m1 has samples of m2, before any client asks", TIMEOUT, INTERVAL, () -> {
            var page = DiagnoseResponse.newBuilder();
            m(1).node()
                    .find(Timeline.class)
                    .orElseThrow()
                    .history()
                    .readSamples(HistoryPosition.getDefaultInstance(), page);
            return page.getSamplesList().stream()
                    .filter(sample -> sample.getMemberId() == m(2).member().memberId())
                    .findAny();
        });
        Runnable leadAndStop = () -> {
            if (!m(2).isRunning()) m(2).start().member();
            cluster.actdctl("move-leader m1");
            cluster.actdctl("move-leader m2");
            m(2).stop();
        };
        seesWhile(leadAndStop, "because a client requested it", "m2 handed over, because it was shutting down");
        follow("unreachable-peer", sees("m2 is unreachable", "actdctl member remove m2"));
        seesNo("[unreachable-peer]");
    }

    @Test
    void quorumIsLost_missingVotersAreNamedAlsoAfterARestart() {
        cluster.start(3, Map.of());
        m(3).stop();
        m(2).stop();
        var advice = new String[] {"[no-quorum]", "The missing voters are m2, m3.", "m1 has applied most"};
        assertFalse(sees(advice).contains("$ actdctl"));
        m(1).stop();
        m(1).start();
        follow("no-quorum", sees(advice));
        assertTrue(cluster.actdctl("cluster status").out().contains("The missing voters are m2, m3."));
        m(2).start();
        seesNo("[no-quorum]");
        cluster.retry("put a b");
    }

    @Test
    void oneMemberIsForcedIntoANewCluster_theSecondClusterIsReported() {
        cluster.start(3, Map.of());
        m(1).stop();
        TestCluster.start(List.of(m(1)), Map.of("force-new-cluster", "true"));
        sees(m(1).clientUrl + " has cluster ID", m(2).clientUrl + " has cluster ID");
        login = " --endpoints " + m(2).clientUrl;
        sees("[second-cluster]", "seen at the peer URLs " + m(1).peerUrl);
        login = " --endpoints " + m(1).clientUrl;
        follow("second-cluster", sees("[second-cluster]", m(2).peerUrl, m(3).peerUrl));
        m(2).stop();
        m(3).stop();
        m(1).skippedTime = Duration.ofMinutes(1);
        seesNo("[second-cluster]");
    }

    @Test
    void managedClusterLacksVotersOrSpace_leaderRepairsIt() {
        var hosts = List.of(m(1), m(2), m(3), m(4));
        var flags = TestCluster.flags(MemberFlags.managed(
                List.of("m1", "m2", "m3"),
                hosts.stream().map(host -> host.peerUrl).toList(),
                dir));
        hosts.forEach(host -> host.flags.remove("initial-cluster"));
        TestCluster.start(hosts, flags);

        var heap = m(4).member().memory().of(MemoryBudgets.Budget.STATE);
        heap.measureWith(() -> heap.limitBytes() + 1);
        follow("out-of-service", sees("m4 has a problem with its space or its store"));
        heap.measureWith(() -> 0);
        seesNo("[out-of-service]");

        cluster.retry("cluster pause");
        cluster.retry("member remove m3");
        m(3).stop();
        follow("too-few-voters", sees("The cluster has 2 of 3 wanted voters"));
        seesNo("[too-few-voters]");
    }
}
