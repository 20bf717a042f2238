package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Actd;
import io.actd.testkit.TestCa;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How {@code actdctl} connects to a member that requires client certificates. */
class ConnectionTest {
    @TempDir
    static Path dir;

    private static TestCa ca;
    private static Actd member;
    private static String url;

    @BeforeAll
    static void start() throws Exception {
        ca = new TestCa(dir, "ca.crt");
        // The JDK's own trust manager would reject this key usage, which etcd and etcdctl ignore.
        ca.withExtensions(TestCa.keyUsage(KeyUsage.keyEncipherment));
        ca.issue("server", "server", "127.0.0.1");
        ca.issue("client", "client");
        var peers = TestServer.peerUrl();
        member = Actd.start(Map.of(
                "data-dir",
                file("member"),
                "listen-client-urls",
                "https://127.0.0.1:0",
                "advertise-client-urls",
                "https://127.0.0.1:0",
                "listen-peer-urls",
                peers,
                "initial-advertise-peer-urls",
                peers,
                "initial-cluster",
                "default=" + peers,
                "cert-file",
                file("server.crt"),
                "key-file",
                file("server.key"),
                "trusted-ca-file",
                file("ca.crt"),
                "client-cert-auth",
                "true"));
        url = member.clientUrls().getFirst();
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static String file(String name) {
        return dir.resolve(name).toString();
    }

    private static ActdctlRunner.Result put(String endpoints, String identity, String flag) {
        return new ActdctlRunner(endpoints)
                .run("put", "k", "v", "--cert", file(identity + ".crt"), "--key", file(identity + ".key"), flag);
    }

    private static void assertFails(String advice, ActdctlRunner.Result result) {
        assertEquals(1, result.exitCode());
        assertTrue(result.err().contains(advice), result.err());
    }

    @ParameterizedTest
    @CsvSource({"RSA,2048,true", "RSA,2048,false", "EC,256,true", "EC,256,false"})
    @Tag("slow")
    void clientKey_isReadInEachFormat(String algorithm, int bits, boolean pkcs8) {
        ca.issue("formats", "client", Duration.ofDays(1), TestCa.keys(algorithm, bits), pkcs8);
        assertEquals(new ActdctlRunner.Result(0, "OK\n", ""), put(url, "formats", "--cacert=" + file("ca.crt")));
    }

    @Test
    void otherHostName_isRejectedUnlessVerificationIsOff() {
        var byName = url.replace("127.0.0.1", "localhost");
        assertFails("is not valid for localhost", put(byName, "client", "--cacert=" + file("ca.crt")));
        assertEquals("OK\n", put(byName, "client", "--insecure-skip-tls-verify").out());
    }

    @Test
    @Tag("slow")
    @Timeout(120)
    void failedHandshake_namesTheMissingFlag() {
        assertFails("specify the CA with --cacert", new ActdctlRunner(url).run("get", "k"));
        // A connection reset can overtake the TLS alert. Only the alert ends the attempts before the dial timeout.
        assertFails(
                "use --cert and --key",
                new ActdctlRunner(url).run("get", "k", "--cacert", file("ca.crt"), "--dial-timeout=10m"));
        assertFails("use https://", new ActdctlRunner(url.replace("https:", "http:")).run("get", "k"));
    }

    @Test
    void silentEndpoint_isSkipped() throws Exception {
        try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var endpoints = "http://127.0.0.1:" + silent.getLocalPort() + "," + url;
            assertEquals(
                    "OK\n",
                    put(endpoints, "client", "--cacert=" + file("ca.crt")).out());
        }
    }
}
