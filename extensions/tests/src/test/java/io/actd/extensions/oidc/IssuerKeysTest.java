package io.actd.extensions.oidc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import io.actd.grpc.TestServer;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Clock;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How keys are fetched, and how often. */
class IssuerKeysTest {
    @TempDir
    Path dir;

    private TestIssuer issuer;
    private Path caFile;
    private Path tokenFile;
    private URI jwksUrl;
    private IssuerKeys keys;
    private volatile long nanos;

    private final Clock clock = new Clock() {
        @Override
        public long nanoTime() {
            return nanos;
        }

        @Override
        public long epochMillis() {
            return 0;
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            throw new UnsupportedOperationException();
        }
    };

    @BeforeEach
    void start() throws Exception {
        issuer = new TestIssuer(dir);
        caFile = issuer.caFile;
    }

    @AfterEach
    void stop() {
        if (keys != null) keys.stop();
        issuer.close();
    }

    private OidcSettings settings() {
        return new OidcSettings(
                issuer.url,
                Set.of(TestIssuer.AUDIENCE),
                Path.of("unused"),
                "sub",
                Set.of(JWSAlgorithm.ES256),
                Duration.ZERO,
                caFile,
                jwksUrl,
                tokenFile,
                Duration.ofDays(1),
                null);
    }

    private JWKSet fetch() throws Exception {
        return new IssuerClient(settings()).fetchKeys();
    }

    private void assertFetchFails(String reason) {
        var message = assertThrows(IOException.class, this::fetch).getMessage();
        assertTrue(message.contains(reason), message);
    }

    private void startKeys() throws InterruptedException {
        keys = new IssuerKeys(settings(), clock, new OidcReporter(new MetricRegistry(), clock));
        keys.start();
        awaitCurrentKey();
    }

    private void awaitCurrentKey() throws InterruptedException {
        TestServer.await("the key", () -> keys.current().getKeyByKeyId(issuer.key.getKeyID()) != null);
    }

    @Test
    void wrongResponse_failsTheFetchWithTheReason() {
        issuer.keysResponse = "<html>";
        assertFetchFails("malformed");
        issuer.keysResponse = "{\"keys\": []}" + " ".repeat(IssuerClient.MAX_RESPONSE_BYTES);
        assertFetchFails("capacity");
        issuer.discovery = TestIssuer.discovery(issuer.url + "/other", issuer.url + "/keys");
        assertFetchFails("differs from --oidc-issuer");
        issuer.discovery = TestIssuer.discovery(issuer.url, issuer.url.replace("https", "http"));
        assertFetchFails("must be an https URL");
        issuer.status = 302;
        assertFetchFails("status 302");
        issuer.status = 401;
        assertFetchFails("--oidc-issuer-token-file");
    }

    private LoginEndpoints fetchLoginEndpoints(String authorization, String token) throws Exception {
        issuer.discovery = """
                {"issuer": "%s", "jwks_uri": "%<s/keys", "authorization_endpoint": "%s", "token_endpoint": "%s"}
                """.formatted(issuer.url, authorization, token);
        return new IssuerClient(settings()).fetchLoginEndpoints();
    }

    @Test
    void loginEndpointWithoutHttps_isRefusedWhileTheKeysWork() throws Exception {
        var script = assertThrows(IOException.class, () -> fetchLoginEndpoints("javascript:void(0)", issuer.url));
        var plain = assertThrows(IOException.class, () -> fetchLoginEndpoints(issuer.url, "http://127.0.0.1/token"));

        assertTrue(script.getMessage().startsWith("the authorization_endpoint of"), script.getMessage());
        assertTrue(plain.getMessage().startsWith("the token_endpoint of"), plain.getMessage());
        assertEquals(1, fetch().size());
    }

    @Test
    void tokenEndpointWithSeparators_staysOneSourceOfThePolicy() throws Exception {
        var endpoints = fetchLoginEndpoints(issuer.url, issuer.url + "/a;b,c?tenant=d");

        assertEquals(issuer.url + "/a%3Bb%2Cc", endpoints.tokenSource());
    }

    @Test
    void untrustedServer_getsNoRequest() throws Exception {
        try (var other = new TestIssuer(dir.resolve("other"))) {
            caFile = other.caFile;
            assertFetchFails("x509");
        }
        assertEquals(List.of(), issuer.authorizations);
    }

    @Test
    void tokenFile_isReadAtEachFetchAndGoesOnlyToServersThatTheOperatorHasNamed() throws Exception {
        try (var other = new TestIssuer(dir.resolve("other"))) {
            caFile = Files.writeString(
                    dir.resolve("both.crt"), Files.readString(issuer.caFile) + Files.readString(other.caFile));
            tokenFile = Files.writeString(dir.resolve("token"), "\ufefffirst\r\n");
            fetch();
            Files.writeString(tokenFile, "second");
            issuer.discovery = TestIssuer.discovery(issuer.url, other.url + "/keys");
            fetch();
            jwksUrl = URI.create(other.url + "/keys");
            fetch();

            assertEquals(List.of("Bearer first", "Bearer first", "Bearer second"), issuer.authorizations);
            assertEquals(List.of("", "Bearer second"), other.authorizations);
        }
    }

    @Test
    void manyUnknownKeys_causeOneFetchInEachInterval() throws Exception {
        startKeys();
        issuer.key = TestIssuer.newKey();
        keys.refresh();
        awaitCurrentKey();
        issuer.key = TestIssuer.newKey();

        for (int i = 0; i < 100; i++) keys.refresh().toCompletableFuture().get();

        assertEquals(2, issuer.keyFetches.get());
        nanos += IssuerKeys.MIN_INTERVAL.toNanos();
        keys.refresh();
        awaitCurrentKey();
        assertEquals(3, issuer.keyFetches.get());
    }

    @Test
    void issuerFails_keysStayInUse() throws Exception {
        startKeys();
        var before = keys.current();
        issuer.status = 500;

        assertFalse(keys.refresh().toCompletableFuture().get());

        assertSame(before, keys.current());
    }

    @Test
    void shortRsaKey_isIgnored() throws Exception {
        issuer.keysResponse = new JWKSet(List.of(issuer.key, new RSAKeyGenerator(1024, true).generate())).toString();

        startKeys();

        assertEquals(List.of(issuer.key.toPublicJWK()), keys.current().getKeys());
    }
}
