package io.actd.grpc.recorded;

import com.fasterxml.jackson.databind.JsonNode;
import io.actd.grpc.TestApiConfig;
import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.ApiConfig.HttpAccess;
import io.actd.requests.AuthConfig;
import io.actd.requests.TokenProvider;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.testkit.TestCa;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import javax.crypto.spec.SecretKeySpec;

/** The flags of a scenario that concern the API layer, and the signing keys they name. */
final class Flags {
    private static final Map<String, KeyPair> KEYS = new ConcurrentHashMap<>();

    private final Map<String, String> values = new HashMap<>();
    private final AtomicReference<Instant> jwtTime = new AtomicReference<>(Instant.now());

    Flags(JsonNode flags) {
        var last = "";
        for (var flag : flags) {
            var text = flag.asText();
            if (!text.startsWith("--")) {
                values.put(last, text);
                continue;
            }
            var parts = text.substring(2).split("=", 2);
            last = parts[0];
            values.put(last, parts.length == 2 ? parts[1] : "true");
        }
    }

    ApiConfig config() {
        var settings = new TestApiConfig();
        var defaults = settings.requests;
        settings.requests = new RequestLimits(
                Integer.parseInt(values.getOrDefault("max-request-bytes", "" + defaults.maxRequestBytes())),
                Integer.parseInt(values.getOrDefault("max-txn-ops", "" + defaults.maxTxnOps())),
                defaults.quotaBytes());
        settings.httpAccess = new HttpAccess(
                Set.of(values.getOrDefault("cors", "*").split(",")),
                Set.of(values.getOrDefault("host-whitelist", "*").split(",")),
                Set.of());
        if ("false".equals(values.get("enable-grpc-gateway"))) settings.jsonGateway = false;
        settings.auth = login();
        return settings.build("3.7.1");
    }

    /** No other time passes for the JWTs of the scenario. */
    void advanceJwtTime(long millis) {
        jwtTime.updateAndGet(time -> time.plusMillis(millis));
    }

    boolean has(String flag) {
        return values.containsKey(flag);
    }

    AuthConfig login() {
        // The lowest bcrypt cost, because no response depends on it.
        return new AuthConfig(tokens(), has("client-cert-auth"), 4);
    }

    private TokenProvider tokens() {
        var kind = values.getOrDefault("auth-token", "simple");
        if (!kind.startsWith("jwt")) {
            return new TokenProvider.Simple(
                    Duration.ofSeconds(Long.parseLong(values.getOrDefault("auth-token-ttl", "300"))));
        }
        var method = option(kind, "sign-method").toLowerCase(Locale.ROOT);
        return tokens(method, kind.contains("priv-key"), duration(option(kind, "ttl")));
    }

    private static String option(String kind, String name) {
        var from = kind.indexOf(name + "=") + name.length() + 1;
        return kind.substring(from).split(",", 2)[0];
    }

    private static Duration duration(String text) {
        return Duration.parse("PT" + text.toUpperCase(Locale.ROOT));
    }

    /** Tokens that are signed with a key of that name, such as {@code es256} or {@code other-es256}. */
    JwtTokenProvider tokens(String key, boolean signing, Duration ttl) {
        var method = key.substring(key.indexOf('-') + 1).toUpperCase(Locale.ROOT);
        if (method.startsWith("HS")) {
            var secret = new SecretKeySpec(
                    key.repeat(16).getBytes(java.nio.charset.StandardCharsets.US_ASCII), "HmacSHA256");
            return new JwtTokenProvider(method, secret, secret, ttl, jwtTime::get);
        }
        var keyPair = KEYS.computeIfAbsent(
                key, first -> method.startsWith("ES") ? TestCa.keys("EC", 256) : TestCa.keys("RSA", 2048));
        return new JwtTokenProvider(
                method, signing ? keyPair.getPrivate() : null, keyPair.getPublic(), ttl, jwtTime::get);
    }
}
