package io.actd.node.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.protocol.TlsException;
import io.actd.requests.JwtClaims;
import io.actd.statemachine.auth.AuthState.UserDigest;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.testkit.TestCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the JWT key files that operators use (spec OP-118). */
class TokenKeysTest {
    @TempDir
    private Path dir;

    private TestCa ca;

    @BeforeEach
    void begin() {
        ca = new TestCa(dir, "ca.crt");
    }

    private Optional<Path> file(String name) {
        return name.isEmpty() ? Optional.empty() : Optional.of(dir.resolve(name));
    }

    private JwtTokenProvider read(String method, String publicKey, String privateKey) throws TlsException {
        return TokenKeys.read(method, file(publicKey), file(privateKey), Duration.ofMinutes(5));
    }

    @ParameterizedTest
    @CsvSource({"RS256,RSA,2048", "PS512,RSA,2048", "ES256,EC,256", "ES512,EC,521", "EdDSA,Ed25519,0"})
    @Tag("slow")
    void keyPair_privateKeySignsAndPublicKeyOnlyVerifies(String method, String algorithm, int bits) throws Exception {
        var pair = TestCa.keys(algorithm, bits);
        ca.issue("own", "x", Duration.ofDays(1), pair, true);
        ca.write("own.pub", pair.getPublic());
        var signing = read(method, "", "own.key");
        assertTrue(signing.canIssue());
        var claims = new JwtClaims(new AuthInfo("alice", 7), new UserDigest("a", "b"));
        var token = signing.issue(claims);
        for (var name : new String[] {"own.pub", "own.crt"}) {
            var verifying = read(method, name, "");
            assertFalse(verifying.canIssue());
            assertEquals(signing.verify(token).claims(), verifying.verify(token).claims());
        }
        assertEquals(claims, signing.verify(token).claims());
    }

    @Test
    void shortSecret_verifiesForeignToken() throws Exception {
        Files.writeString(dir.resolve("secret"), "my");
        // Signed by another library: {"username":"alice","revision":7}, without expiry.
        var foreign =
                "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjd9.eQaOTMd9xSfiZ5TJwvt3S_jZbZKqdvsyc1N6b4Iysvs";
        assertEquals(
                new JwtClaims(new AuthInfo("alice", 7), null),
                read("HS256", "", "secret").verify(foreign).claims());
    }

    @Test
    void unusableKey_errorNamesFile() {
        ca.issue("ec", "x");
        ca.write("other.pub", TestCa.keys("EC", 256).getPublic());
        assertRejected("open " + dir.resolve("none.key") + ": no such file", "ES256", "", "none.key");
        assertRejected(dir.resolve("ec.key") + " cannot be used with RS256", "RS256", "", "ec.key");
        assertRejected(dir.resolve("ec.key") + " cannot be used with ES512", "ES512", "", "ec.key");
        assertRejected(dir.resolve("ec.key") + " cannot be used with ES256", "ES256", "other.pub", "ec.key");
        assertRejected(dir.resolve("other.pub") + ": holds no private key", "ES256", "", "other.pub");
    }

    private void assertRejected(String expected, String method, String publicKey, String privateKey) {
        var failure = assertThrows(TlsException.class, () -> read(method, publicKey, privateKey));
        assertTrue(String.valueOf(failure.getMessage()).contains(expected), failure.getMessage());
    }
}
