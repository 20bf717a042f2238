package io.actd.node.config;

import io.actd.extensions.api.ConfigException;
import io.actd.protocol.GoDuration;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The options of {@code --auth-token=jwt,…} (spec OP-118).
 *
 * @param method the signing algorithm, as named in RFC 7518
 * @param publicKey verifies tokens; if empty, it is derived from the private key
 * @param privateKey the signing key or shared secret; if empty, this member only verifies tokens
 */
record JwtSettings(String method, Optional<Path> publicKey, Optional<Path> privateKey, Duration ttl) {
    private static final String FLAG = "--auth-token: ";
    private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);
    private static final Set<String> METHODS = Set.of(
            "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256", "HS384", "HS512",
            "EdDSA");

    /** Parses the value of {@code --auth-token}. Returns empty if it selects simple tokens or none. */
    static Optional<JwtSettings> parse(String text) throws ConfigException {
        var parts = List.of(text.split(",", -1));
        var options = options(parts.subList(1, parts.size()));
        if (text.isEmpty() || parts.getFirst().equals("simple")) return Optional.empty();
        if (!parts.getFirst().equals("jwt")) {
            throw new ConfigException(FLAG + "expected simple or jwt,…, not \"" + text + "\"");
        }
        var method = options.getOrDefault("sign-method", "");
        if (!METHODS.contains(method)) {
            throw new ConfigException(FLAG + "sign-method must be one of "
                    + String.join(", ", METHODS.stream().sorted().toList()) + ", not \"" + method + "\"");
        }
        var jwt = new JwtSettings(method, path(options, "pub-key"), path(options, "priv-key"), ttl(options));
        if (method.startsWith("HS") && jwt.privateKey.isEmpty()) {
            throw new ConfigException(FLAG + method + " needs the file of a secret as priv-key");
        }
        if (jwt.publicKey.isEmpty() && jwt.privateKey.isEmpty()) {
            throw new ConfigException(FLAG + method + " needs a priv-key, or a pub-key to only check tokens");
        }
        return Optional.of(jwt);
    }

    List<Path> files() {
        return Stream.concat(publicKey.stream(), privateKey.stream()).toList();
    }

    /**
     * Returns the names of the options in a value of {@code --auth-token} that have no effect. etcd ignores them too.
     */
    static List<String> ignoredOptions(String text) {
        var known = text.startsWith("jwt,") ? Set.of("sign-method", "pub-key", "priv-key", "ttl") : Set.of();
        return Stream.of(text.split(",", -1))
                .skip(1)
                .map(option -> option.replaceFirst("=.*", ""))
                .filter(name -> !known.contains(name))
                .toList();
    }

    private static Map<String, String> options(List<String> given) throws ConfigException {
        var options = new HashMap<String, String>();
        for (var option : given) {
            var nameAndValue = option.split("=", 2);
            if (nameAndValue.length != 2 || options.put(nameAndValue[0], nameAndValue[1]) != null) {
                throw new ConfigException(FLAG + "expected jwt,sign-method=…,pub-key=FILE,priv-key=FILE,ttl=5m, but \""
                        + option + "\" has no value or is repeated");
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
        var text = options.getOrDefault("ttl", "");
        if (text.isEmpty()) return DEFAULT_TTL;
        try {
            var ttl = GoDuration.parse(text);
            if (ttl.compareTo(Duration.ZERO) > 0) return ttl;
        } catch (IllegalArgumentException e) {
            throw new ConfigException(FLAG + "ttl: " + e.getMessage());
        }
        throw new ConfigException(FLAG + "ttl must be >0 (set to " + text + ")");
    }
}
