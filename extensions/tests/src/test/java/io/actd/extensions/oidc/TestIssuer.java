package io.actd.extensions.oidc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.factories.DefaultJWSSignerFactory;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.actd.protocol.Pem;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** An issuer on a loopback port, with discovery and TLS. A test assigns the fields that it needs. */
final class TestIssuer implements AutoCloseable {
    static final String AUDIENCE = "actd";

    final Path caFile;
    final String url;
    final AtomicInteger keyFetches = new AtomicInteger();

    /** The header {@code Authorization} of each request; empty if it had none. */
    final List<String> authorizations = new CopyOnWriteArrayList<>();

    volatile JWK key = newKey();
    volatile String discovery;

    /** Replaces the public part of {@link #key}, unless it is null. */
    volatile String keysResponse;

    volatile int status = 200;

    /** Whether requests get no response at all. */
    volatile boolean hangs;

    private final HttpsServer server;
    private final List<HttpExchange> unanswered = new CopyOnWriteArrayList<>();

    TestIssuer(Path directory) throws Exception {
        Files.createDirectories(directory);
        caFile = directory.resolve("ca.crt");
        new TestCa(directory, "ca.crt").issue("issuer", "issuer", "127.0.0.1");
        server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls(directory)));
        url = "https://127.0.0.1:" + server.getAddress().getPort();
        discovery = discovery(url, url + "/keys");
        server.createContext("/.well-known/openid-configuration", exchange -> respond(exchange, discovery));
        server.createContext("/keys", exchange -> {
            keyFetches.incrementAndGet();
            respond(exchange, keysResponse != null ? keysResponse : new JWKSet(key).toString());
        });
        server.start();
    }

    private static SSLContext tls(Path directory) throws Exception {
        var identity = Pem.certifiedKey(directory.resolve("issuer.crt"), directory.resolve("issuer.key"));
        var store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("key", identity.key(), new char[0], identity.chain().toArray(Certificate[]::new));
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, new char[0]);
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return context;
    }

    private void respond(HttpExchange exchange, String body) throws IOException {
        authorizations.add(String.join(",", exchange.getRequestHeaders().getOrDefault("Authorization", List.of())));
        if (hangs) {
            unanswered.add(exchange);
            return;
        }
        try (exchange) {
            exchange.getResponseHeaders().add("Location", url + "/keys");
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    /** Ends the requests that hang. */
    void dropRequests() {
        unanswered.forEach(HttpExchange::close);
    }

    static String discovery(String issuer, String keysUrl) {
        return "{\"issuer\": \"%s\", \"jwks_uri\": \"%s\"}".formatted(issuer, keysUrl);
    }

    static JWK newKey() {
        try {
            return new ECKeyGenerator(Curve.P_256)
                    .keyID(UUID.randomUUID().toString())
                    .generate();
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the claims of a token that is valid for an hour. */
    JWTClaimsSet.Builder claims(String subject, String... groups) {
        return new JWTClaimsSet.Builder()
                .issuer(url)
                .audience(AUDIENCE)
                .subject(subject)
                .jwtID(UUID.randomUUID().toString())
                .claim("groups", List.of(groups))
                .expirationTime(Date.from(Instant.now().plusSeconds(3600)));
    }

    String token(String subject, String... groups) {
        return sign(claims(subject, groups), key);
    }

    static String sign(JWTClaimsSet.Builder claims, JWK key) {
        return sign(new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()), claims, key);
    }

    static String sign(JWSHeader.Builder header, JWTClaimsSet.Builder claims, JWK key) {
        try {
            var jwt = new SignedJWT(header.build(), claims.build());
            jwt.sign(new DefaultJWSSignerFactory().createJWSSigner(key));
            return jwt.serialize();
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
