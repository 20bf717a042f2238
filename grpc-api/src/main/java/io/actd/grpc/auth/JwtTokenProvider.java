package io.actd.grpc.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.actd.persistence.state.AuthInfo;
import io.jsonwebtoken.Claims;
import io.jsonwebtoken.JwtException;
import io.jsonwebtoken.JwtParser;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.security.SecureDigestAlgorithm;
import java.security.Key;
import java.time.Duration;
import java.util.Date;
import org.jspecify.annotations.Nullable;

/**
 * Issues and verifies JSON Web Tokens. A token carries its user, auth revision and expiry time, so members need not
 * store it (spec A-23). Any process with the public key can verify it. Thread-safe.
 */
public final class JwtTokenProvider implements TokenProvider {
    private static final String USER = "username";
    private static final String REVISION = "revision";

    /** Verifying a signature takes up to a hundred times as long as a Get, so valid tokens are cached. */
    private static final long CACHE_BYTES =
            Math.min(8L << 20, Runtime.getRuntime().maxMemory() / 100);

    private static final int ENTRY_OVERHEAD_BYTES = 200;

    private record VerifiedToken(AuthInfo info, long expiresAtMillis) {}

    private final SecureDigestAlgorithm<Key, ?> algorithm;
    private final @Nullable Key signingKey;
    private final JwtParser parser;
    private final Duration ttl;
    private final Cache<String, VerifiedToken> cache = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(CACHE_BYTES)
            .weigher((String token, VerifiedToken verified) ->
                    token.length() + 2 * verified.info.user().length() + ENTRY_OVERHEAD_BYTES)
            .build();

    /**
     * @param algorithm the algorithm as RFC 7518 names it, e.g. {@code ES256}; tokens signed with another one are rejected
     * @param signingKey the private key or shared secret; null if this member only verifies tokens
     * @param verificationKey the public key; the same as {@code signingKey} if that is a shared secret
     * @param ttl time to live of a new token; using the token does not extend it
     * @throws IllegalArgumentException if a key does not suit the algorithm, or the two keys do not match
     */
    @SuppressWarnings("unchecked") // the library checks the key type on use
    public JwtTokenProvider(String algorithm, @Nullable Key signingKey, Key verificationKey, Duration ttl) {
        this.algorithm = (SecureDigestAlgorithm<Key, ?>) Jwts.SIG.get().forKey(algorithm);
        this.signingKey = signingKey;
        this.ttl = ttl;
        this.parser = Jwts.parser()
                .sig()
                .clear()
                .add(this.algorithm)
                .and()
                .keyLocator(header -> verificationKey)
                .build();
        try {
            if (signingKey != null) parser.parseSignedClaims(sign("", 0, signingKey));
        } catch (JwtException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** False if there is only a verification key. */
    public boolean canIssue() {
        return signingKey != null;
    }

    /**
     * Returns a signed token for the user.
     *
     * @param authRevision the auth revision at which the password was checked
     * @throws IllegalStateException unless {@link #canIssue}
     */
    public String issue(String user, long authRevision) {
        if (signingKey == null) throw new IllegalStateException("no key to sign with");
        return sign(user, authRevision, signingKey);
    }

    private String sign(String user, long authRevision, Key key) {
        return Jwts.builder()
                .claim(USER, user)
                .claim(REVISION, authRevision)
                .expiration(new Date(System.currentTimeMillis() + ttl.toMillis()))
                .signWith(key, algorithm)
                .compact();
    }

    /** Returns the identity in the token, or null if the token is invalid or has expired. */
    public @Nullable AuthInfo verify(String token) {
        var verified = cache.getIfPresent(token);
        if (verified == null) {
            verified = parse(token);
            if (verified == null) return null;
            cache.put(token, verified);
        }
        return System.currentTimeMillis() < verified.expiresAtMillis ? verified.info : null;
    }

    private @Nullable VerifiedToken parse(String token) {
        try {
            Claims claims = parser.parseSignedClaims(token).getPayload();
            var expiration = claims.getExpiration();
            return claims.get(USER) instanceof String user && claims.get(REVISION) instanceof Number revision
                    ? new VerifiedToken(
                            new AuthInfo(user, revision.longValue()),
                            expiration == null ? Long.MAX_VALUE : expiration.getTime())
                    : null;
        } catch (JwtException | IllegalArgumentException e) {
            return null;
        }
    }
}
