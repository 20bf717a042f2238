package io.actd.requests;

import java.time.Duration;

/**
 * How clients authenticate.
 *
 * @param tokens issues and validates auth tokens
 * @param clientCertAuth without a token, the common name of the client's certificate is the user (spec A-20)
 * @param bcryptCost work factor of password hashes, 4 to 31 (spec A-6)
 */
public record AuthConfig(TokenProvider tokens, boolean clientCertAuth, int bcryptCost) {
    /** The defaults of spec requests.md. */
    public static final AuthConfig DEFAULTS =
            new AuthConfig(new TokenProvider.Simple(Duration.ofMinutes(5)), false, 10);
}
