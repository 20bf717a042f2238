package io.actd.node.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigFactory;
import io.actd.actors.peer.PeerMetrics;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.pekkocluster.PekkoConfig;
import io.actd.actors.peer.transport.PeerSecret;
import io.actd.actors.peer.transport.TcpNetwork;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which certificates a peer port and a dialing member accept. The only member is at {@code member.test}. */
class PeerTlsTest {
    private static final ActorTestKit KIT =
            ActorTestKit.create(PekkoConfig.withoutCluster().withFallback(ConfigFactory.load()));
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ClusterInfoResponse RESPONSE =
            ClusterInfoResponse.newBuilder().setClusterId(7).build();

    @TempDir
    Path dir;

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private TcpNetwork network(String certificate, String version) {
        var settings = NodeConfig.parse(Map.of(
                        "peer-cert-file", dir.resolve(certificate + ".crt").toString(),
                        "peer-key-file", dir.resolve(certificate + ".key").toString(),
                        "peer-trusted-ca-file", dir.resolve("ca.crt").toString(),
                        "tls-max-version", version))
                .security()
                .peers();
        var environment = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(), new Failpoints());
        return new TcpNetwork(
                new PeerMetrics() {},
                environment,
                new PeerTls(() -> new TlsContext(settings), () -> List.of("member.test"), PeerSecret.NONE),
                PekkoCluster.NONE,
                urls -> {});
    }

    private void assertAccepted(boolean accepted, String listenUrl, String url, String version) throws Exception {
        try (var server = network("server", version);
                var client = network("client", version)) {
            server.listen(List.of(listenUrl), Optional::empty, request -> CompletableFuture.completedFuture(RESPONSE));
            Supplier<ClusterInfoResponse> ask =
                    () -> client.ask(url, ClusterInfoRequest.getDefaultInstance(), TIMEOUT, () -> {})
                            .join();
            // The first handshake of a JVM may time out on a busy host.
            if (accepted) assertEquals(RESPONSE, KIT.createTestProbe().awaitAssert(TIMEOUT, ask::get));
            else assertThrows(CompletionException.class, ask::get);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1,   true,  TLS1.3",
        "localhost,   true,  TLS1.2",
        "member.test, true,  TLS1.3",
        "'',          true,  TLS1.3",
        "10.9.8.7,    false, TLS1.3",
        "10.9.8.7,    false, TLS1.2"
    })
    void clientCertificate_mustNameTheSourceAddressOrAMemberOrNoHost(String host, boolean accepted, String version)
            throws Exception { // spec OP-113
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("server", "server", "127.0.0.1");
        ca.issue("client", "client", host.isEmpty() ? new String[0] : new String[] {host});
        var url = "https://127.0.0.1:" + Ports.free();
        assertAccepted(accepted, url, url, version);
    }

    @Test
    void hostDialedAtOneAddress_isVerifiedByItsName() throws Exception {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("server", "server", "service.test", "127.0.0.1");
        ca.issue("client", "client", "127.0.0.1");
        for (var host : List.of("service.test", "other.test")) {
            int port = Ports.free();
            assertAccepted(
                    host.equals("service.test"),
                    "https://127.0.0.1:" + port,
                    TcpNetwork.at("https://" + host + ":" + port, InetAddress.getLoopbackAddress()),
                    "TLS1.3");
        }
    }

    @Test
    void clientWithAnotherCaOrWithoutTls_isRejected() throws Exception {
        new TestCa(dir, "ca.crt").issue("server", "server", "127.0.0.1");
        new TestCa(dir, "other-ca.crt").issue("client", "client", "127.0.0.1");
        var address = "://127.0.0.1:" + Ports.free();
        assertAccepted(false, "https" + address, "https" + address, "TLS1.3");
        assertAccepted(false, "https" + address, "http" + address, "TLS1.3");
    }

    /** The name of a Unix socket serves as the host name, so no DNS is needed. */
    @ParameterizedTest
    @CsvSource({"etcd_1, etcd_1, true", "etcd_1, etcd_2, false", "m1.test., m1.test, true", "m1.test, m2.test, false"})
    void serverCertificate_mustNameTheHostOfTheUrl(String host, String certified, boolean accepted) throws Exception {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("server", "server", certified);
        ca.issue("client", "client");
        var url = "unixs://" + dir.resolve(host + ":1");
        assertAccepted(accepted, url, url, "TLS1.3");
    }
}
