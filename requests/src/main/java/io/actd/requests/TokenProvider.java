package io.actd.requests;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The type of token that Authenticate returns, so that later calls need no password (spec A-23). */
public sealed interface TokenProvider {
    /** Begins the tokens of StatusAuthenticate, whatever the provider is. No other token begins like this. */
    String STATUS_PREFIX = "status.";

    /**
     * Random strings that every member keeps in memory.
     *
     * @param ttl how long a token stays valid after its last use
     */
    record Simple(Duration ttl) implements TokenProvider {}

    /** JSON Web Tokens, which members need not store. */
    non-sealed interface Jwt extends TokenProvider {
        /** Returns whether there is a signing key, and not only a verification key. */
        boolean canIssue();

        /**
         * Returns a signed token with these claims.
         *
         * @throws IllegalStateException unless {@link #canIssue}
         */
        String issue(JwtClaims claims);

        /**
         * Checks the signature, unless the token is cached. This can take milliseconds, so it must not run on an event
         * loop.
         */
        Verification verify(String token);

        /** Returns the result of an earlier {@link #verify} if it is still cached, or else null. It is quick. */
        @Nullable
        Verification cached(String token);
    }

    /** The result of checking the signature of a JWT. */
    @FunctionalInterface
    interface Verification {
        /** Returns the claims of the token, or null if the token is invalid or has expired by now. */
        @Nullable
        JwtClaims claims();

        /** Returns when a valid token expires, in milliseconds since the epoch. */
        default long expiresAtMillis() {
            return Long.MAX_VALUE;
        }
    }

    /** No tokens: users authenticate with client certificates. */
    enum None implements TokenProvider {
        INSTANCE
    }
}
