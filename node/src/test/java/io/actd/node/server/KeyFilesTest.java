package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.extensions.api.KeyFileReport;
import io.actd.node.config.NodeConfig;
import io.actd.protocol.peer.PeerProto.KeyFileError;
import io.actd.testkit.TestCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A running member reports a key file if and only if its next start would fail on it, and with the same error. */
class KeyFilesTest {
    @TempDir
    Path dir;

    private final Map<String, String> flags = new HashMap<>();

    @BeforeEach
    void setFlags() throws Exception {
        flags.put("data-dir", dir.toString());
        flags.put("listen-client-urls", "https://127.0.0.1:1");
        flags.put("advertise-client-urls", "https://127.0.0.1:1");
        flags.put("listen-peer-urls", "https://127.0.0.1:2");
    }

    private NodeConfig withAllFiles() throws Exception {
        var ca = new TestCa(dir, "client-ca.crt");
        Files.copy(dir.resolve("client-ca.crt"), dir.resolve("peer-ca.crt"));
        for (var name : List.of("client", "peer", "outgoing", "jwt", "other")) ca.issue(name, name, "127.0.0.1");
        ca.issue("expired", "expired", Duration.ofMinutes(-1), TestCa.keys("EC", 256), true, "127.0.0.1");
        ca.revoke("client.crl", 100);
        ca.revoke("peer.crl", 100);
        Files.writeString(dir.resolve("secret"), "s".repeat(32));
        Files.writeString(dir.resolve("garbage"), "garbage");
        file("cert-file", "client.crt");
        file("key-file", "client.key");
        file("trusted-ca-file", "client-ca.crt");
        file("client-crl-file", "client.crl");
        file("peer-cert-file", "peer.crt");
        file("peer-key-file", "peer.key");
        file("peer-client-cert-file", "outgoing.crt");
        file("peer-client-key-file", "outgoing.key");
        file("peer-trusted-ca-file", "peer-ca.crt");
        file("peer-crl-file", "peer.crl");
        file("peer-secret-file", "secret");
        flags.put("auth-token", "jwt,sign-method=ES256,pub-key=" + dir + "/jwt.crt,priv-key=" + dir + "/jwt.key");
        return NodeConfig.parse(flags);
    }

    private void file(String flag, String name) {
        flags.put(flag, dir.resolve(name).toString());
    }

    private void replace(String file, String source) throws Exception {
        Files.delete(dir.resolve(file));
        if (!source.isEmpty()) Files.copy(dir.resolve(source), dir.resolve(file));
    }

    private static List<KeyFileError> errors(Security running, NodeConfig config) {
        var report = new KeyFileReport(Instant.now());
        running.checkKeyFiles(config, report);
        return report.errors();
    }

    private static void assertReportsFailedStart(String flags, Security running, NodeConfig config) {
        var failure = assertThrows(Exception.class, () -> Security.open(config));
        var expected = KeyFileError.newBuilder().setFlags(flags).setError(failure.getMessage());
        assertEquals(List.of(expected.build()), errors(running, config));
    }

    @ParameterizedTest
    @CsvSource({
        "client.key,    '',          --cert-file or --key-file",
        "client.key,    other.key,   --cert-file or --key-file",
        "client.crt,    garbage,     --cert-file or --key-file",
        "client-ca.crt, garbage,     --trusted-ca-file",
        "client.crl,    garbage,     --client-crl-file",
        "peer.key,      other.key,   --peer-cert-file or --peer-key-file",
        "outgoing.key,  garbage,     --peer-client-cert-file or --peer-client-key-file",
        "peer-ca.crt,   '',          --peer-trusted-ca-file",
        "peer.crl,      '',          --peer-crl-file",
        "secret,        garbage,     --peer-secret-file",
        "jwt.key,       other.key,   --auth-token",
        "jwt.crt,       '',          --auth-token"
    })
    void fileIsReplacedOrDeleted_isReported(String file, String source, String expectedFlags) throws Exception {
        var config = withAllFiles();
        var running = Security.open(config);
        assertEquals(List.of(), errors(running, config));
        replace(file, source);
        assertReportsFailedStart(expectedFlags, running, config);
    }

    @Test
    void expiredCertificateReplacesTheOneInUse_isReported() throws Exception {
        var config = withAllFiles();
        var running = Security.open(config);
        replace("peer.crt", "expired.crt");
        replace("peer.key", "expired.key");
        assertReportsFailedStart("--peer-cert-file or --peer-key-file", running, config);
    }

    @Test
    void secretComesFromADevice_isNotReadAgain() throws Exception {
        var config = withAllFiles();
        var running = Security.open(config);
        replace("secret", "");
        Files.createSymbolicLink(dir.resolve("secret"), Path.of("/dev/null"));
        assertEquals(List.of(), errors(running, config));
    }

    @Test
    void generatedKey_isReportedOnlyIfAStartWouldNotReplaceIt() throws Exception {
        flags.putAll(Map.of("auto-tls", "true", "peer-auto-tls", "true"));
        var config = NodeConfig.parse(flags);
        var running = Security.open(config);
        replace("fixtures/peer/key.pem", "fixtures/client/key.pem");
        assertReportsFailedStart("--peer-auto-tls", running, config);

        replace("fixtures/peer/key.pem", "");
        assertEquals(List.of(), errors(running, config));
        assertDoesNotThrow(() -> Security.open(config));
    }
}
