package io.actd.e2e;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.e2e.client.Await;
import io.actd.e2e.server.Command;
import io.actd.e2e.server.Members;
import io.actd.e2e.server.Servers;
import io.actd.e2e.server.Target;
import io.actd.testkit.Authority;
import io.actd.testkit.Etcd;
import io.actd.testkit.Ports;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** TLS between members and with real clients (spec OP-110 to OP-117). */
class TlsIT {
    @RegisterExtension
    final Servers servers = new Servers();

    private Path directory;
    private SecureCluster cluster;

    @BeforeEach
    void certificates() {
        directory = servers.newDirectory();
        cluster = new SecureCluster(servers, directory);
        cluster.authority().issue("alice", "alice");
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    @Test
    void clusterWithTls_servesJetcd_andGoesOnWithARenewedCertificate() throws Exception {
        var members = cluster.start();
        try (var client = cluster.jetcd("alice").build()) {
            client.getKVClient().put(bytes("a"), bytes("1")).get(60, TimeUnit.SECONDS);
            for (var member : members)
                member.log().await("established TCP streaming connection", Duration.ofSeconds(60));
            cluster.authority().issue("member", "renewed", "127.0.0.1");
            var restarted = members.get(2);
            restarted.kill9();
            Await.until("a surviving member answers", Duration.ofSeconds(60), () -> isPut(client, "a", "2"));
            assertEquals("2", Members.get(restarted.restart(), "a"));
        }
    }

    /** False if jetcd chose its connection to a killed member. gRPC reports that as UNAVAILABLE, or as a closed channel. */
    private static boolean isPut(Client client, String key, String value) {
        try {
            client.getKVClient()
                    .put(bytes(key), bytes(value))
                    .orTimeout(60, TimeUnit.SECONDS)
                    .join();
            return true;
        } catch (CompletionException e) {
            var status = Status.fromThrowable(e);
            if (status.getCode() == Status.Code.UNAVAILABLE || status.getCause() instanceof IOException) return false;
            throw e;
        }
    }

    @Test
    @Tag("soak")
    void etcdctl_needsACertificateOfTheAuthority() {
        var config = servers.configure(Target.underTest());
        int port = Ports.free(1)[0];
        var server = config;
        for (var flag : cluster.files("")) server = server.with(flag);
        servers.launch(server.with("--listen-client-urls=http://" + config.endpoint() + "," + SecureCluster.url(port)))
                .awaitReady();
        new Authority(directory, "other-ca.crt").issue("stranger", "alice");
        assertEquals("OK\n", etcdctl(port, "alice").out());
        assertNotEquals(0, etcdctl(port, "stranger").exitCode());
    }

    private Command.Result etcdctl(int port, String certificate) {
        return Command.run(
                List.of(
                        Etcd.program("etcdctl"),
                        "--endpoints=" + SecureCluster.url(port),
                        "--cacert=" + directory.resolve("ca.crt"),
                        "--cert=" + directory.resolve(certificate + ".crt"),
                        "--key=" + directory.resolve(certificate + ".key"),
                        "put",
                        "a",
                        "b"),
                Map.of(),
                "");
    }

    @Test
    @Tag("soak")
    void autoTls_encryptsWithoutFiles() {
        var config = servers.configure(Target.underTest());
        int port = Ports.free(1)[0];
        servers.launch(config.with("--auto-tls")
                        .with("--listen-client-urls=http://" + config.endpoint() + "," + SecureCluster.url(port)))
                .awaitReady();
        var health = Command.run(List.of("curl", "-sk", SecureCluster.url(port) + "/health"), Map.of(), "");
        assertTrue(health.out().contains("\"health\":\"true\""), health.all());
    }
}
