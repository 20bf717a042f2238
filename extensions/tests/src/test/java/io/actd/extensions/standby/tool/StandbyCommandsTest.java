package io.actd.extensions.standby.tool;

import static io.actd.cli.actdutl.ActdutlRunner.actdutl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestCluster;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * An operator's commands on a standby that runs within the test. Each host is a cluster of its own. The tests in
 * {@code multijvm.standby} have the faults of real processes.
 */
@Tag("slow")
class StandbyCommandsTest {
    private static final String AFTER_RENAME = "store-reset-after-rename";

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
    void historyAndBackupOfAStandby_haveEachRevisionOfEtcd() throws Exception {
        var restored = hosts.host(3);
        try (var etcd = startEtcd()) {
            succeeds(source, "put app/a seeded");
            standby.start().node();
            awaitSuccess(standby, "standby status");
            try (var backup = new ContinuousBackup(standby.clientUrl, "unused", dir.resolve("backup"))) {
                succeeds(source, "put app/a wanted", "put app/a later");
                assertContains("later", succeeds(standby, "get app/a"));
                backup.awaitSaved();
                backup.restore(restored.dataDir, restored.peerUrl, "--at=3");
            }
            assertContains("seeded", succeeds(standby, "history app/a"));
            assertContains("wanted", succeeds(standby, "diff app/ --from=3"));
            assertContains("app/", succeeds(standby, "usage"));
        }
        restored.flags.putAll(Map.of("name", "default", "initial-cluster", "default=" + restored.peerUrl));
        restored.start().node();
        assertEquals("app/a\nwanted\n", succeeds(restored, "get app/a"));
        fails(EtcdError.NOT_A_STANDBY.text(), restored, "standby status");
        succeeds(restored, "put app/a own");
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

    @Test
    void sourceBeginsToRequireCertificates_rejectionIsReportedAndOpenPortsEndARestart() {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("source", "source", "127.0.0.1");
        ca.issue("standby", "standby", "127.0.0.1");
        var url = "https://127.0.0.1:" + Ports.free();
        source.flags.putAll(Map.of("listen-client-urls", url, "advertise-client-urls", url));
        source.flags.putAll(Map.of("cert-file", dir + "/source.crt", "key-file", dir + "/source.key"));
        standby.flags.putAll(Map.of("standby-of", url, "standby-cacert", dir + "/ca.crt"));
        standby.flags.putAll(Map.of("standby-cert", dir + "/standby.crt", "standby-key", dir + "/standby.key"));
        try (var etcd = startEtcd()) {
            standby.start().node();
            awaitSuccess(standby, "standby status");
        }

        source.flags.putAll(Map.of("trusted-ca-file", dir + "/ca.crt", "client-cert-auth", "true"));
        source.flags.put("client-cert-allowed-hostname", "other");
        try (var etcd = startEtcd()) {
            awaitText("rejects the certificate of the standby", standby, "doctor");
            awaitText("Renew the files of --standby-cert", standby, "doctor");
            standby.stop();
        }

        source.flags.remove("client-cert-allowed-hostname");
        try (var etcd = startEtcd()) {
            assertStartFails("only client certificates protect the source", standby);
        }
    }

    @Test
    void sourceOutgrowsALimit_standbyNamesItAndContinuesOnceItIsRaised() {
        source.start().node();
        standby.flags.put("max-request-bytes", "1000");
        standby.start().node();
        awaitSuccess(standby, "standby status");
        succeeds(source, "put a " + "x".repeat(2000));
        awaitText("raise --max-request-bytes", standby, "standby status");
        fails("[standby-behind]", standby, "doctor");
        assertEquals("", succeeds(standby, "get a --consistency=s"));

        standby.stop();
        standby.flags.put("max-request-bytes", "3000");
        standby.start().node();
        awaitEqualContents(standby);
        awaitSuccess(standby, "standby status");
    }

    @Test
    void restartAfterAForcedTakeover_keepsTheRaisedRevisionAndItsCompaction() {
        source.start().node();
        succeeds(source, "put a 1", "put a 2");
        standby.start().node();
        awaitSuccess(standby, "standby status");
        source.stop();
        assertContains("after revision 3 is lost", awaitSuccess(standby, "standby promote --force"));
        var before = contents(standby);
        assertEquals(1_000_000_003, before.revision());
        assertEquals(1_000_000_003, before.compactedRevision());

        standby.stop();
        standby.start().node();
        assertEquals(before, contents(standby));
        assertEquals("a\n2\n", succeeds(standby, "get a"));
        fails("has been compacted", standby, "get a --rev=3");
        succeeds(standby, "put a 3");
        assertEquals(1_000_000_004, contents(standby).revision());
    }

    @Test
    void diskIsLostAfterATakeover_memberRejoinsAndIgnoresTheFlags() throws IOException {
        source.flags.put("bcrypt-cost", "4");
        source.start().node();
        succeeds(source, "put a 1", "user add root:pw", "user grant-role root root", "auth enable");
        var password = Files.writeString(dir.resolve("password"), "pw");
        var members = List.of(standby, hosts.host(3), hosts.host(4));
        var initial = members.stream().map(host -> host.flags.get("initial-cluster"));
        TestCluster.start(
                members,
                Map.of(
                        "initial-cluster",
                        initial.collect(Collectors.joining(",")),
                        "standby-of",
                        source.clientUrl,
                        "standby-user",
                        "root",
                        "standby-password-file",
                        password.toString()));
        awaitSuccess(standby, "--user=root:pw standby promote --ignore-clients");
        source.stop();
        awaitSuccess(standby, "--user=root:pw standby finish");
        Files.delete(password);

        standby.stop();
        discardData(standby);
        standby.start().node();
        awaitText("a\n1\n", standby, "--user=root:pw get a");
        assertContains("Phase:    finished", succeeds(standby, "--user=root:pw standby status"));
        awaitSuccess(standby, "--user=root:pw put a 2");
    }

    /** The simulation has the crashes and power losses, but neither managed membership nor the real store. */
    @Test
    void managedMembersFailWhileTheyDiscardTheirData_areSeededAgain() {
        source.start().node();
        succeeds(source, "put a 1");
        var members = List.of(standby, hosts.host(3), hosts.host(4));
        var peerUrls = members.stream().map(host -> host.peerUrl).toList();
        var flags = TestCluster.flags(MemberFlags.managed(List.of("m2", "m3", "m4"), peerUrls, dir));
        flags.put("standby-of", source.clientUrl);
        members.forEach(host -> host.flags.remove("initial-cluster"));
        TestCluster.start(members, flags);
        members.forEach(host -> awaitSuccess(host, "standby status"));

        // The first rename replaces the store, and the second the WAL.
        var failing = members.subList(0, 2);
        var failures = CompletableFuture.allOf(failAtRename(failing.get(0), 1), failAtRename(failing.get(1), 2));
        TestCluster.await(
                () -> actdctl(members.getLast(), "standby reseed"),
                result -> result.exitCode() == 0 || failures.isDone());
        failures.orTimeout(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
        failing.forEach(TestCluster.Host::stop);
        failing.forEach(host -> host.failpoints.disarm(AFTER_RENAME));
        TestCluster.start(failing, Map.of());
        succeeds(source, "put a 2");
        members.forEach(host -> awaitSuccess(host, "standby status"));
        members.forEach(this::awaitEqualContents);
    }

    private static CompletableFuture<Void> failAtRename(TestCluster.Host host, int number) {
        var renames = new AtomicInteger();
        var failed = new CompletableFuture<Void>();
        host.failpoints.arm(AFTER_RENAME, name -> {
            if (renames.incrementAndGet() < number) return;
            failed.complete(null);
            throw new FailpointSchedule.FailpointException(name);
        });
        return failed;
    }

    @Test
    void sourceJumpsOverARevisionOfTheStandby_stopsItAndTheNewCopyFollowsCompactions() throws IOException {
        source.start().node();
        var snapshot = dir.resolve("snapshot.db");
        succeeds(source, "put a 1", "put a 2", "snapshot save " + snapshot);
        standby.start().node();
        awaitSuccess(standby, "standby status");
        restoreSource(snapshot);
        succeeds(source, "put a lost");
        awaitEqualContents(standby);
        var before = contents(standby);

        restoreSource(snapshot);
        awaitText("Phase:    stopped", standby, "standby status");
        fails("has compacted", standby, "standby status");
        assertEquals(before, contents(standby));
        succeeds(standby, "standby reseed");
        awaitSuccess(standby, "standby status");

        // Revision 3 is the last one before the jump, and revision 4 lies within it.
        succeeds(source, "put b 1");
        awaitEqualContents(standby);
        succeeds(source, "compaction 3 --physical");
        awaitEqualContents(standby);
        assertEquals("a\n2\n", succeeds(standby, "get a --rev=3"));
        fails("has been compacted", standby, "get a --rev=4");
        succeeds(source, "compaction 4 --physical");
        awaitEqualContents(standby);
        fails("has been compacted", standby, "get a --rev=3");
    }

    private void restoreSource(Path snapshot) throws IOException {
        source.stop();
        discardData(source);
        var result = actdutl(
                "snapshot",
                "restore",
                snapshot,
                "--data-dir=" + source.dataDir,
                "--name=m1",
                "--initial-cluster=m1=" + source.peerUrl,
                "--initial-advertise-peer-urls=" + source.peerUrl);
        assertTrue(result.startsWith("0 "), result);
        source.start().node();
    }

    @Test
    void standbyReturnsWithABacklog_readsALargeOneFromASnapshotAndASmallOneFromWatches() {
        source.flags.put("unsafe-no-fsync", "true");
        var logger = (Logger) LoggerFactory.getLogger("io.actd.extensions.standby.Replicator");
        var log = new ListAppender<ILoggingEvent>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.INFO);
        try (var etcd = startEtcd()) {
            // The standby estimates a backlog from its own records, so these make 3 500 revisions exceed 64 MiB.
            putMany(24, 1_000_000);
            standby.start().node();
            awaitSuccess(standby, "standby status");
            for (boolean isLarge : List.of(true, false)) {
                standby.stop();
                log.list.clear();
                putMany(isLarge ? 3500 : 2100, 10);
                standby.start().node();
                awaitEqualContents(standby);
                assertEquals(isLarge, log.list.stream().anyMatch(event -> event.getMessage()
                        .contains("reads them from a snapshot")));
            }
        } finally {
            logger.setLevel(null);
            logger.detachAppender(log);
        }
    }

    private void putMany(int revisions, int valueBytes) {
        var value = ByteString.copyFrom(new byte[valueBytes]);
        try (var client = connect(source)) {
            for (int i = 0; i < revisions; i++) {
                var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(valueBytes + "/" + i % 100));
                client.call(KVGrpc.getPutMethod(), put.setValue(value).build());
            }
        }
    }

    private record Contents(long revision, long compactedRevision, int hash) {}

    private static Contents contents(TestCluster.Host host) {
        try (var client = connect(host)) {
            var hash = client.call(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance());
            return new Contents(hash.getHeader().getRevision(), hash.getCompactRevision(), hash.getHash());
        }
    }

    private void awaitEqualContents(TestCluster.Host host) {
        var expected = contents(source);
        Polling.await(
                "the source's " + expected, TestCluster.TIMEOUT, TestCluster.INTERVAL, () -> Optional.of(contents(host))
                        .filter(expected::equals));
    }

    private static RpcClient connect(TestCluster.Host host) {
        var endpoints = List.of(URI.create(host.clientUrl));
        var tls = new TlsOptions(null, null, null, false);
        return new RpcClient(
                new RpcClient.Settings(endpoints, tls, TestCluster.TIMEOUT, TestCluster.TIMEOUT, "", "", ""));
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

    private String awaitSuccess(TestCluster.Host host, String command) {
        return hosts.retry("--endpoints=" + host.clientUrl + " " + command);
    }

    private void awaitText(String expected, TestCluster.Host host, String command) {
        TestCluster.await(() -> actdctl(host, command), result -> (result.out() + result.err()).contains(expected));
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
