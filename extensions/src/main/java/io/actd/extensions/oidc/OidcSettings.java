package io.actd.extensions.oidc;

import static com.google.common.base.Preconditions.checkArgument;

import com.nimbusds.jose.JWSAlgorithm;
import io.actd.extensions.api.Flags;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The flags that begin with {@code --oidc-}, which {@code flags.table} describes. A component is null if its flag is
 * empty.
 *
 * @param issuer is compared with the claim {@code iss} as text
 * @param audiences include the client ID
 */
record OidcSettings(
        String issuer,
        Set<String> audiences,
        Path rolesFile,
        String userClaim,
        Set<JWSAlgorithm> algorithms,
        Duration clockSkew,
        @Nullable Path caFile,
        @Nullable URI jwksUrl,
        @Nullable Path issuerTokenFile,
        Duration refreshInterval,
        @Nullable Login login) {
    /** What the console's login asks the issuer for. */
    record Login(String clientId, List<String> scopes) {}

    static final String ISSUER = "oidc-issuer";
    static final String AUDIENCE = "oidc-audience";
    static final String CLIENT_ID = "oidc-client-id";
    static final String SCOPES = "oidc-scopes";
    static final String ROLES_FILE = "oidc-roles-file";
    static final String USER_CLAIM = "oidc-user-claim";
    static final String ALGORITHMS = "oidc-algorithms";
    static final String CLOCK_SKEW = "oidc-clock-skew";
    static final String CA_FILE = "oidc-ca-file";
    static final String JWKS_URL = "oidc-jwks-url";
    static final String ISSUER_TOKEN_FILE = "oidc-issuer-token-file";
    static final String REFRESH_INTERVAL = "oidc-refresh-interval";

    private static final List<String> NEED_AN_ISSUER =
            List.of(AUDIENCE, CLIENT_ID, ROLES_FILE, CA_FILE, JWKS_URL, ISSUER_TOKEN_FILE);

    /** All are asymmetric. With HMAC, whoever knows the published key could sign. */
    private static final List<String> SUPPORTED_ALGORITHMS =
            List.of("RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512");

    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);
    private static final Duration MIN_REFRESH_INTERVAL = Duration.ofSeconds(1);

    /**
     * Returns the settings; empty without an issuer. It reads no file.
     *
     * @throws IllegalArgumentException with a message for the operator
     */
    static Optional<OidcSettings> of(Flags flags) {
        var issuer = flags.text(ISSUER);
        if (issuer.isEmpty()) {
            NEED_AN_ISSUER.forEach(flag -> checkArgument(flags.text(flag).isEmpty(), "--%s needs --%s", flag, ISSUER));
            return Optional.empty();
        }
        checkArgument(httpsUrl("--" + ISSUER, issuer).getRawQuery() == null, "--%s must not have a query", ISSUER);
        var audiences = Stream.concat(flags.list(AUDIENCE).stream(), flags.optional(CLIENT_ID).stream())
                .collect(Collectors.toUnmodifiableSet());
        checkArgument(!audiences.isEmpty(), "--%s needs --%s or --%s", ISSUER, AUDIENCE, CLIENT_ID);
        checkArgument(!audiences.contains(""), "--%s has an empty value", AUDIENCE);
        checkArgument(!flags.text(ROLES_FILE).isEmpty(), "--%s needs --%s", ISSUER, ROLES_FILE);
        checkArgument(!flags.text(USER_CLAIM).isEmpty(), "--%s is empty", USER_CLAIM);
        var skew = flags.duration(CLOCK_SKEW);
        checkArgument(!skew.isNegative() && skew.compareTo(MAX_CLOCK_SKEW) <= 0, "--%s must be 0 to 5m", CLOCK_SKEW);
        var interval = flags.duration(REFRESH_INTERVAL);
        checkArgument(interval.compareTo(MIN_REFRESH_INTERVAL) >= 0, "--%s must be at least 1s", REFRESH_INTERVAL);
        return Optional.of(new OidcSettings(
                issuer,
                audiences,
                Path.of(flags.text(ROLES_FILE)),
                flags.text(USER_CLAIM),
                algorithms(flags.list(ALGORITHMS)),
                Duration.ofSeconds(skew.toSeconds()),
                flags.optional(CA_FILE).map(Path::of).orElse(null),
                flags.optional(JWKS_URL)
                        .map(url -> httpsUrl("--" + JWKS_URL, url))
                        .orElse(null),
                flags.optional(ISSUER_TOKEN_FILE).map(Path::of).orElse(null),
                interval,
                flags.optional(CLIENT_ID)
                        .map(id -> new Login(id, scopes(flags.list(SCOPES))))
                        .orElse(null)));
    }

    private static List<String> scopes(List<String> names) {
        checkArgument(names.contains("openid"), "--%s must be separated by commas, and include openid", SCOPES);
        return names;
    }

    private static Set<JWSAlgorithm> algorithms(List<String> names) {
        checkArgument(
                !names.isEmpty() && SUPPORTED_ALGORITHMS.containsAll(names),
                "--%s must name some of %s",
                ALGORITHMS,
                String.join(", ", SUPPORTED_ALGORITHMS));
        return names.stream().map(JWSAlgorithm::parse).collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Parses a URL of the issuer.
     *
     * @param source where the text is from, for the message
     * @throws IllegalArgumentException unless it is an https URL with a host, and without a password or a fragment
     */
    static URI httpsUrl(String source, String text) {
        var problem = source + " must be an https URL with a host, and without a user or a fragment";
        try {
            var url = new URI(text);
            boolean isPlain = url.getRawUserInfo() == null && url.getRawFragment() == null;
            checkArgument("https".equals(url.getScheme()) && url.getHost() != null && isPlain, problem);
            return url;
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(problem, e);
        }
    }
}
