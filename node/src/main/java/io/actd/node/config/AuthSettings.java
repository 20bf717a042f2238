package io.actd.node.config;

import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.GoDuration;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Client authentication settings.
 *
 * @param simpleTokenTtl the TTL of simple tokens; empty if they are disabled
 * @param jwt empty if JWTs are disabled
 * @param certificates whether the common name of a client certificate identifies a user
 * @param bcryptCost 4 to 31
 */
public record AuthSettings(Optional<Duration> simpleTokenTtl, Optional<Jwt> jwt, boolean certificates, int bcryptCost) {
    private static final int DEFAULT_COST = 10;
    private static final String FLAG = "--auth-token: ";

    /**
     * The options of {@code --auth-token=jwt,…} (spec OP-118).
     *
     * @param method the signing algorithm, as named in RFC 7518
     * @param publicKey verifies tokens; if empty, it is derived from the private key
     * @param privateKey the signing key or shared secret; if empty, this member only verifies tokens
     */
    public record Jwt(String method, Optional<Path> publicKey, Optional<Path> privateKey, Duration ttl) {
        private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);
        private static final Set<String> METHODS = Set.of(
                "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256", "HS384",
                "HS512", "EdDSA");

        private boolean isHmac() {
            return method.startsWith("HS");
        }

        private static Jwt of(String text) throws ConfigException {
            var options = options(text);
            var method = options.getOrDefault("sign-method", "");
            if (!METHODS.contains(method)) {
                throw new ConfigException(FLAG + "sign-method must be one of "
                        + String.join(", ", METHODS.stream().sorted().toList()) + ", not \"" + method + "\"");
            }
            var jwt = new Jwt(method, path(options, "pub-key"), path(options, "priv-key"), ttl(options));
            if (jwt.isHmac() && jwt.privateKey.isEmpty()) {
                throw new ConfigException(FLAG + method + " needs the file of a secret as priv-key");
            }
            if (jwt.publicKey.isEmpty() && jwt.privateKey.isEmpty()) {
                throw new ConfigException(FLAG + method + " needs a priv-key, or a pub-key to only check tokens");
            }
            return jwt;
        }

        private static Map<String, String> options(String text) throws ConfigException {
            var options = new HashMap<String, String>();
            for (var option : text.split(",", -1)) {
                var nameAndValue = option.split("=", 2);
                boolean known =
                        Set.of("sign-method", "pub-key", "priv-key", "ttl").contains(nameAndValue[0]);
                if (nameAndValue.length != 2 || !known || options.put(nameAndValue[0], nameAndValue[1]) != null) {
                    throw new ConfigException(
                            FLAG + "expected jwt,sign-method=…,pub-key=FILE,priv-key=FILE,ttl=5m, but \"" + option
                                    + "\" is unknown or repeated");
                }
            }
            return options;
        }

        private static Optional<Path> path(Map<String, String> options, String name) {
            return Optional.ofNullable(options.get(name))
                    .filter(file -> !file.isEmpty())
                    .map(Path::of);
        }

        private static Duration ttl(Map<String, String> options) throws ConfigException {
            var text = options.get("ttl");
            if (text == null) return DEFAULT_TTL;
            try {
                var ttl = GoDuration.parse(text);
                if (ttl.compareTo(Duration.ZERO) > 0) return ttl;
            } catch (IllegalArgumentException e) {
                throw new ConfigException(FLAG + "ttl: " + e.getMessage());
            }
            throw new ConfigException(FLAG + "ttl must be >0 (set to " + text + ")");
        }
    }

    static AuthSettings of(FlagValues settings) throws ConfigException {
        var kind = settings.text("auth-token");
        boolean signed = kind.equals("jwt") || kind.startsWith("jwt,");
        if (!signed && !kind.isEmpty() && !kind.equals("simple")) {
            throw new ConfigException(FLAG + "expected simple or jwt,…, not \"" + kind + "\"");
        }
        var cost = settings.number("bcrypt-cost");
        return new AuthSettings(
                kind.equals("simple")
                        ? Optional.of(Duration.ofSeconds(settings.number("auth-token-ttl")))
                        : Optional.empty(),
                signed
                        ? Optional.of(Jwt.of(kind.equals("jwt") ? "" : kind.substring("jwt,".length())))
                        : Optional.empty(),
                settings.bool("client-cert-auth"),
                cost < 4 || cost > 31 ? DEFAULT_COST : (int) cost);
    }
}
