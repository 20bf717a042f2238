package io.actd.grpc.auth;

import java.time.Duration;

/** The type of token that Authenticate returns, so that later calls need no password (spec A-23). */
public sealed interface TokenProvider permits TokenProvider.Simple, JwtTokenProvider, TokenProvider.None {
    /**
     * Random strings that every member keeps in memory.
     *
     * @param ttl how long a token stays valid after its last use
     */
    record Simple(Duration ttl) implements TokenProvider {}

    /** No tokens: users authenticate with client certificates. */
    enum None implements TokenProvider {
        INSTANCE
    }
}
