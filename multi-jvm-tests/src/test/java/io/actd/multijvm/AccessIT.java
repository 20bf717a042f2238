package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ScrapedMetrics;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests certificate and password authentication over TLS while members are killed and restarted (spec ).
 */
@Tag("slow")
class AccessIT {
    @RegisterExtension
    final Servers servers = new Servers();

    private Path directory;
    private SecureCluster cluster;

    @BeforeEach
    void certificates() {
        directory = servers.newDirectory();
        cluster = new SecureCluster(servers, directory);
        for (var name : List.of("root", "alice", "nobody")) cluster.ca().issue(name, name);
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
    private static ServerProcess leader(List<ServerProcess> members) {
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
    void leaderKilledAndRestarted_permissionsStillApply() throws Exception {
        var audit = directory.resolve("audit.json");
        var members = cluster.start("--bcrypt-cost=4", "--audit-log=" + audit);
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

            var dead = leader(members.members());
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
}
