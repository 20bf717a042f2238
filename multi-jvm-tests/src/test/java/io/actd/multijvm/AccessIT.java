package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ScrapedMetrics;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
import io.actd.testkit.TestCa;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Drives one three-member cluster with TLS and real clients (spec OP-110 to OP-117). Later steps enable certificate and
 * password authentication, and kill members (spec ).
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class AccessIT {
    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static Path directory;
    private static Path audit;
    private static SecureCluster cluster;
    private static List<ServerProcess> members;

    @BeforeAll
    static void startCluster() {
        directory = SERVERS.newDirectory();
        audit = directory.resolve("audit.json");
        cluster = new SecureCluster(SERVERS, directory);
        for (var name : List.of("root", "alice", "nobody")) cluster.ca().issue(name, name);
        cluster.ca().issue("nameless", "");
        members = cluster.start("--bcrypt-cost=4", "--audit-log=" + audit).members();
    }

    @Test
    @Order(1)
    void clientCertificateOfOtherCa_isRejected() {
        new TestCa(directory, "other-ca.crt").issue("stranger", "alice");
        assertPutSucceeds("alice");
        // etcdctl repeats the handshake until its timeout. The log shows that the member has rejected it.
        var shortTimeouts = Map.of("ETCDCTL_DIAL_TIMEOUT", "2s", "ETCDCTL_COMMAND_TIMEOUT", "2s");
        var log = members.getFirst().log();
        Await.until("a handshake is rejected", () -> {
            assertNotEquals(0, etcdctlPut("stranger", shortTimeouts).exitCode());
            return log.find(line -> line.contains("rejected connection") && !line.contains("on peer endpoint"))
                    .isPresent();
        });
    }

    /** etcdctl 3.7.1 and curl, which etcd 3.7.1 accepts. */
    @Test
    @Order(2)
    void clientCertificateWithEd25519Key_isServedOverGrpcAndJson() {
        cluster.ca().issue("bob", "bob", Duration.ofDays(1), TestCa.keys("Ed25519", 0), true);
        assertPutSucceeds("bob");
        var range = ExternalCommand.run(
                List.of(
                        "curl",
                        "-sS",
                        "--cacert",
                        directory + "/ca.crt",
                        "--cert",
                        directory + "/bob.crt",
                        "--key",
                        directory + "/bob.key",
                        "-d{\"key\":\"YQ==\",\"serializable\":true}",
                        cluster.endpoints().getFirst() + "/v3/kv/range"),
                Map.of(),
                "");
        assertTrue(range.out().contains("\"value\":\"Yg==\""), range.all());
    }

    /** Retries, because the cluster may be electing a leader. */
    private static void assertPutSucceeds(String certificate) {
        Await.until(
                certificate + " puts a key",
                () -> etcdctlPut(certificate, Map.of()).out().equals("OK\n"));
    }

    private static ExternalCommand.Result etcdctlPut(String certificate, Map<String, String> environment) {
        return ExternalCommand.run(
                List.of(
                        Etcd.binary("etcdctl"),
                        "--endpoints=" + cluster.endpoints().getFirst(),
                        "--cacert=" + directory.resolve("ca.crt"),
                        "--cert=" + directory.resolve(certificate + ".crt"),
                        "--key=" + directory.resolve(certificate + ".key"),
                        "put",
                        "a",
                        "b"),
                environment,
                "");
    }

    private ExternalCommand.Result etcdctl(List<String> endpoints, String certificate, String... args) {
        var all = new ArrayList<>(List.of(
                Etcd.binary("etcdctl"),
                "--endpoints=" + String.join(",", endpoints),
                "--cacert=" + directory.resolve("ca.crt"),
                "--cert=" + directory.resolve(certificate + ".crt"),
                "--key=" + directory.resolve(certificate + ".key")));
        all.addAll(List.of(args));
        return ExternalCommand.run(all, Map.of(), "");
    }

    /** Runs an etcdctl command as root, with the certificate alone. */
    private void manage(String... args) {
        var result = etcdctl(cluster.endpoints(), "root", args);
        assertEquals(0, result.exitCode(), result::all);
    }

    /** Reads the metrics, because the status needs credentials. */
    private static ServerProcess leader() {
        return Await.pollSlowly("a leader", () -> members.stream()
                .filter(member ->
                        ScrapedMetrics.of(member).value("etcd_server_is_leader").orElse(0.0) == 1)
                .findFirst());
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    /** Puts the key; tries again while there is no leader. */
    private static void put(Client client, String key) {
        Await.value(key + " is put", () -> {
            try {
                client.getKVClient().put(bytes(key), bytes("x")).get(10, TimeUnit.SECONDS);
                return Optional.of(key);
            } catch (Exception e) {
                return Optional.empty();
            }
        });
    }

    @Test
    @Order(3)
    void leaderRestartsWithRenewedCertificate_permissionsStillApply() throws Exception {
        manage("user", "add", "root:secret");
        manage("user", "grant-role", "root", "root");
        manage("auth", "enable");
        manage("role", "add", "app");
        manage("role", "grant-permission", "app", "--prefix=true", "readwrite", "/app/");
        manage("user", "add", "alice:hunter2");
        manage("user", "grant-role", "alice", "app");
        try (var byCertificate = cluster.jetcd("alice").build();
                var byPassword = cluster.jetcd("nobody")
                        .user(bytes("alice"))
                        .password(bytes("hunter2"))
                        .build()) {
            put(byCertificate, "/app/a");
            put(byPassword, "/app/b");
            var rejected = assertThrows(ExecutionException.class, () -> byPassword
                    .getKVClient()
                    .put(bytes("/other"), bytes("x"))
                    .get(60, TimeUnit.SECONDS));
            assertTrue(String.valueOf(rejected).contains("permission denied"), rejected::toString);

            for (var member : members) member.log().await("established TCP streaming connection", Await.TIMEOUT);
            cluster.ca().issue("member", "renewed", "127.0.0.1");
            var dead = leader();
            dead.kill9();
            put(byCertificate, "/app/c");
            put(byPassword, "/app/d");
            dead.relaunch();
            dead.awaitReady();
            put(byPassword, "/app/e");
        }
        manage("role", "revoke-permission", "app", "--prefix=true", "/app/");
        for (var endpoint : cluster.endpoints()) { // every member denies access, even if it applied the change late
            var response = etcdctl(List.of(endpoint), "alice", "get", "/app/a");
            assertTrue(response.err().contains("permission denied"), response::all);
        }
        manage("get", "/app/e");
        var written = Files.readString(audit);
        assertTrue(written.contains("\"user\":\"alice\""), written);
        assertTrue(!written.contains("hunter2") && !written.contains("secret"), "a password in the audit log");
    }

    // spec MD-7, ADR 21
    @Test
    @Order(4)
    void restartWithoutQuorum_onlyUsersGetTheStatusAndSigtermStopsTheMember() {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd serves nothing without a leader");
        var alone = members.getFirst();
        alone.terminate(); // unlike a crash, this flushes the last entry
        members.forEach(ServerProcess::kill9);
        alone.relaunch();
        alone.log().await("the client ports serve only", Await.TIMEOUT);

        var plain = alone.endpoint();
        assertActdctlPrints("[no-quorum]", plain, "doctor --user=root:secret");
        assertActdctlPrints("No quorum: 1 of 3", plain, "cluster status --user=root:secret");
        assertActdctlPrints("authentication failed", plain, "cluster status --user=root:wrong");
        assertActdctlPrints("user name is empty", plain, "cluster status");
        var tls = "cluster status --cacert=%1$s/ca.crt --cert=%1$s/%2$s.crt --key=%1$s/%2$s.key";
        var secure = cluster.endpoints().getFirst();
        assertActdctlPrints("No quorum: 1 of 3", secure, tls.formatted(directory, "root"));
        assertActdctlPrints("user name is empty", secure, tls.formatted(directory, "nameless"));

        assertEquals(0, alone.terminate());
        var log = String.join("\n", alone.log().all());
        assertTrue(log.contains("closed etcd server"), log);
        assertFalse(log.matches("(?s).*\"level\":\"(error|fatal)\".*"), log);
    }

    private static void assertActdctlPrints(String text, String endpoint, String command) {
        var line = new ArrayList<>(List.of("../bin/actdctl", "--endpoints=" + endpoint));
        line.addAll(List.of(command.split(" ")));
        var output = ExternalCommand.run(line, Map.of(), "").all();
        assertTrue(output.contains(text), output);
    }
}
