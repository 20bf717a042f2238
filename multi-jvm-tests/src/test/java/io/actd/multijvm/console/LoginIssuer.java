package io.actd.multijvm.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.actd.protocol.Pem;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/**
 * An OpenID Connect issuer on a loopback port, with one public client and one person who is already logged in. It
 * checks the client ID, the redirect URI, the scopes and PKCE, and accepts each code once.
 */
final class LoginIssuer implements AutoCloseable {
    static final String CLIENT_ID = "console";
    static final String USER = "zoë>?@example.com";

    private static final Duration LIFETIME = Duration.ofHours(1);

    /** How the issuer treats a login. */
    enum Behaviour {
        NORMAL,
        RESPONDS_IN_THE_QUERY,
        DENIES,
        WRONG_STATE,
        WRONG_NONCE,
        /** Sends a code that was issued for another verifier. */
        FOREIGN_CODE,
        NO_GROUP
    }

    final Path caFile;
    final String url;

    /** The codes that have come to the token endpoint, and the tokens that it has issued. */
    final List<String> secrets = new CopyOnWriteArrayList<>();

    volatile Behaviour behaviour = Behaviour.NORMAL;
    volatile boolean isDown;

    private final String origin;
    private final String redirectUri;
    private final HttpsServer server;
    private final ECKey key = new ECKeyGenerator(Curve.P_256).generate();
    private final Map<String, Map<String, String>> requestsByCode = new ConcurrentHashMap<>();

    /** @param origin that of the console */
    LoginIssuer(Path directory, String origin) throws Exception {
        this.origin = origin;
        redirectUri = origin + "/oidc/";
        caFile = directory.resolve("ca.crt");
        new TestCa(directory, "ca.crt").issue("issuer", "issuer", "127.0.0.1");
        server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls(directory)));
        // A browser opens connections that it does not use.
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        url = "https://127.0.0.1:" + server.getAddress().getPort();
        var discovery = """
                {"issuer": "%s", "jwks_uri": "%<s/keys",
                 "authorization_endpoint": "%<s/authorize?tenant=a", "token_endpoint": "%<s/token"}
                """.formatted(url);
        server.createContext(
                "/.well-known/openid-configuration", exchange -> respond(exchange, isDown ? 503 : 200, discovery));
        server.createContext("/keys", exchange -> respond(exchange, 200, new JWKSet(key).toString()));
        server.createContext("/authorize", this::authorize);
        server.createContext("/token", this::redeem);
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

    private void authorize(HttpExchange exchange) throws IOException {
        var request = parse(exchange.getRequestURI().getRawQuery());
        var expected = Map.of(
                "tenant", "a",
                "client_id", CLIENT_ID,
                "redirect_uri", redirectUri,
                "response_type", "code",
                "response_mode", "fragment",
                "scope", "openid groups",
                "code_challenge_method", "S256");
        if (!request.entrySet().containsAll(expected.entrySet())) {
            respond(exchange, 400, "{\"error\": \"invalid_request\"}");
            return;
        }
        var code = UUID.randomUUID().toString();
        if (behaviour == Behaviour.FOREIGN_CODE) request.put("code_challenge", challenge("another verifier"));
        requestsByCode.put(code, request);
        var state = "&state=" + request.get("state");
        var response =
                switch (behaviour) {
                    case RESPONDS_IN_THE_QUERY -> "?code=" + code + state;
                    case DENIES -> "#error=access_denied&error_description=%3Cb%3Eno" + state;
                    case WRONG_STATE -> "#code=" + code + "&state=other";
                    default -> "#code=" + code + state;
                };
        // As at large issuers, this cuts the window off from the console. It must find its verifier nevertheless.
        exchange.getResponseHeaders().add("Cross-Origin-Opener-Policy", "same-origin");
        exchange.getResponseHeaders().add("Content-Type", "text/html");
        respond(exchange, 200, "<script>location.replace('%s')</script>".formatted(redirectUri + response));
    }

    private void redeem(HttpExchange exchange) throws IOException {
        var form = parse(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
        var code = form.getOrDefault("code", "");
        secrets.add(code);
        var request = requestsByCode.remove(code);
        var expected = Map.of("grant_type", "authorization_code", "client_id", CLIENT_ID, "redirect_uri", redirectUri);
        exchange.getResponseHeaders().add("Access-Control-Allow-Origin", origin);
        if (request == null
                || !origin.equals(exchange.getRequestHeaders().getFirst("Origin"))
                || !form.entrySet().containsAll(expected.entrySet())
                || !challenge(form.getOrDefault("code_verifier", "")).equals(request.get("code_challenge"))) {
            respond(exchange, 400, "{\"error\": \"invalid_grant\"}");
            return;
        }
        var nonce = behaviour == Behaviour.WRONG_NONCE ? "other" : Objects.toString(request.get("nonce"));
        var token = idToken(nonce, behaviour == Behaviour.NO_GROUP ? "guests" : "developers", LIFETIME);
        secrets.add(token);
        respond(
                exchange,
                200,
                "{\"token_type\": \"Bearer\", \"access_token\": \"a\", \"id_token\": \"" + token + "\"}");
    }

    private static String challenge(String verifier) {
        return Base64URL.encode(Hashing.sha256().hashString(verifier, UTF_8).asBytes())
                .toString();
    }

    String validToken() {
        return idToken("unused", "developers", LIFETIME);
    }

    String expiredToken() {
        return idToken("unused", "developers", LIFETIME.negated());
    }

    private String idToken(String nonce, String group, Duration lifetime) {
        var claims = new JWTClaimsSet.Builder()
                .issuer(url)
                .audience(CLIENT_ID)
                .subject("1")
                .claim("profile", Map.of("login", USER))
                .claim("nonce", nonce)
                .claim("groups", List.of(group))
                .expirationTime(Date.from(Instant.now().plus(lifetime)));
        var jwt = new SignedJWT(new JWSHeader(JWSAlgorithm.ES256), claims.build());
        try {
            jwt.sign(new ECDSASigner(key));
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
        return jwt.serialize();
    }

    private static Map<String, String> parse(String form) {
        var fields = Splitter.on('&').withKeyValueSeparator('=').split(form);
        return new ConcurrentHashMap<>(Maps.transformValues(fields, value -> URLDecoder.decode(value, UTF_8)));
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
