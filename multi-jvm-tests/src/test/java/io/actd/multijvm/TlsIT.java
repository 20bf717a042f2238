package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.etcd.jetcd.ByteSequence;
import io.grpc.Status;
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
@Tag("slow")
class TlsIT {
    @RegisterExtension
    final Servers servers = new Servers();

    private Path directory;
    private SecureCluster cluster;

    @BeforeEach
    void certificates() {
        directory = servers.newDirectory();
        cluster = new SecureCluster(servers, directory);
        cluster.ca().issue("alice", "alice");
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    @Test
    void clusterWithTls_servesJetcdAcrossCertificateRotation() throws Exception {
        var members = cluster.start().members();
        put(cluster.endpoints(), "a", "1");
        for (var member : members) member.log().await("established TCP streaming connection", Await.TIMEOUT);
        cluster.ca().issue("member", "renewed", "127.0.0.1");
        var restarted = members.get(2);
        restarted.kill9();
        // Not to the killed member: the error of a request on its broken connection depends on timing.
        put(cluster.endpoints().subList(0, 2), "a", "2");
        assertEquals("2", restarted.restart().get("a"));
    }

    /** Puts with jetcd over TLS, as soon as the cluster has a leader. */
    private void put(List<String> endpoints, String key, String value) throws Exception {
        try (var client = cluster.jetcd("alice")
                .endpoints(endpoints.toArray(String[]::new))
                .build()) {
            Await.retry(key + " is put", () -> {
                try {
                    return client.getKVClient()
                            .put(bytes(key), bytes(value))
                            .orTimeout(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                            .join();
                } catch (CompletionException e) {
                    throw Status.fromThrowable(e).asRuntimeException();
                }
            });
        }
    }

    @Test
    @Tag("rotating")
    void clientCertificateOfOtherCa_isRejected() {
        var config = servers.configure(ServerUnderTest.underTest());
        int port = Ports.free(1)[0];
        var server = config;
        for (var flag : cluster.files("")) server = server.with(flag);
        servers.launch(server.with("--listen-client-urls=http://" + config.endpoint() + "," + SecureCluster.url(port)))
                .awaitReady();
        new TestCa(directory, "other-ca.crt").issue("stranger", "alice");
        assertEquals("OK\n", etcdctl(port, "alice").out());
        assertNotEquals(0, etcdctl(port, "stranger").exitCode());
    }

    /** etcdctl 3.7.1 and curl, which etcd 3.7.1 accepts (findings/netty-boringssl-asks-for-fewer-client-keys.sh). */
    @Test
    void clientCertificateWithEd25519Key_isServedOverGrpcAndJson() {
        var config = servers.configure(ServerUnderTest.underTest());
        int port = Ports.free(1)[0];
        for (var flag : cluster.files("")) config = config.with(flag);
        servers.launch(config.with("--listen-client-urls=http://" + config.endpoint() + "," + SecureCluster.url(port)))
                .awaitReady();
        cluster.ca().issue("bob", "bob", Duration.ofDays(1), TestCa.keys("Ed25519", 0), true);
        assertEquals("OK\n", etcdctl(port, "bob").out());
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
                        "-d{\"key\":\"YQ==\"}",
                        SecureCluster.url(port) + "/v3/kv/range"),
                Map.of(),
                "");
        assertTrue(range.out().contains("\"value\":\"Yg==\""), range.all());
    }

    private ExternalCommand.Result etcdctl(int port, String certificate) {
        return ExternalCommand.run(
                List.of(
                        Etcd.binary("etcdctl"),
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
    @Tag("rotating")
    void autoTls_encryptsWithoutFiles() {
        var config = servers.configure(ServerUnderTest.underTest());
        int port = Ports.free(1)[0];
        servers.launch(config.with("--auto-tls")
                        .with("--listen-client-urls=http://" + config.endpoint() + "," + SecureCluster.url(port)))
                .awaitReady();
        var health = ExternalCommand.run(List.of("curl", "-sk", SecureCluster.url(port) + "/health"), Map.of(), "");
        assertTrue(health.out().contains("\"health\":\"true\""), health.all());
    }
}
