package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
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
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** TLS between members and with real clients (spec OP-110 to OP-117). */
@Tag("slow")
class TlsIT {
    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static Path directory;
    private static SecureCluster cluster;
    private static List<ServerProcess> members;

    @BeforeAll
    static void startCluster() {
        directory = SERVERS.newDirectory();
        cluster = new SecureCluster(SERVERS, directory);
        cluster.ca().issue("alice", "alice");
        members = cluster.start().members();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    @Test
    void clusterWithTls_servesJetcdAcrossCertificateRotation() throws Exception {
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
}
