package io.actd.grpc.auth;

import java.time.Duration;

/** The tokens that clients get at login, so that later calls need no password (spec A-23). */
public sealed interface TokenProvider permits TokenProvider.Simple, JwtTokenProvider, TokenProvider.None {
    /**
     * Random letters that all members remember, in memory.
     *
     * @param life how long a token lives after its last use
     */
    record Simple(Duration life) implements TokenProvider {}

    /** No logins: users authenticate with certificates. */
    enum None implements TokenProvider {
        INSTANCE
    }
}
