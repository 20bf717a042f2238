package io.actd.grpc.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.actd.requests.JwtClaims;
import io.actd.requests.TokenProvider;
import io.actd.statemachine.auth.AuthState.UserDigest;
import io.actd.statemachine.operation.AuthInfo;
import io.jsonwebtoken.Claims;
import io.jsonwebtoken.ExpiredJwtException;
import io.jsonwebtoken.JwtException;
import io.jsonwebtoken.JwtParser;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.security.SecureDigestAlgorithm;
import java.security.Key;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Date;
import org.jspecify.annotations.Nullable;

/**
 * Issues and verifies JSON Web Tokens. A token carries its {@link JwtClaims} and expiry time, so members need not store
 * it (spec A-23). Any process with the public key can verify it. Thread-safe.
 */
public final class JwtTokenProvider implements TokenProvider.Jwt {
    private static final String USER = "username";
    private static final String REVISION = "revision";
    private static final String PASSWORD_DIGEST = "password_digest";
    private static final String PERMISSIONS_DIGEST = "permissions_digest";

    /** Verifying a signature takes up to a hundred times as long as a Get, so tokens with a valid one are cached. */
    private static final long CACHE_BYTES =
            Math.min(8L << 20, Runtime.getRuntime().maxMemory() / 100);

    private static final int ENTRY_OVERHEAD_BYTES = 450;

    private record VerifiedToken(JwtClaims signed, long expiresAtMillis, InstantSource time)
            implements TokenProvider.Verification {
        @Override
        public @Nullable JwtClaims claims() {
            return time.millis() < expiresAtMillis ? signed : null;
        }
    }

    private final SecureDigestAlgorithm<Key, ?> algorithm;
    private final @Nullable Key signingKey;
    private final JwtParser parser;
    private final Duration ttl;
    private final InstantSource time;
    private final Cache<String, VerifiedToken> cache = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(CACHE_BYTES)
            .weigher((String token, VerifiedToken verified) ->
                    token.length() + 2 * verified.signed.login().user().length() + ENTRY_OVERHEAD_BYTES)
            .build();

    /**
     * Creates a provider. If it has a signing key, it checks both keys with a test token.
     *
     * @param algorithm the algorithm as RFC 7518 names it, e.g. {@code ES256}; tokens signed with another one are
     *     rejected
     * @param signingKey the private key or shared secret; null if this member only verifies tokens
     * @param verificationKey the public key; the same as {@code signingKey} if that is a shared secret
     * @param ttl time to live of a new token; using the token does not extend it
     * @param time the clock by which tokens expire
     * @throws IllegalArgumentException if a key does not suit the algorithm, or the two keys do not match
     */
    @SuppressWarnings("unchecked") // the library checks the key type on use
    public JwtTokenProvider(
            String algorithm, @Nullable Key signingKey, Key verificationKey, Duration ttl, InstantSource time) {
        this.algorithm = (SecureDigestAlgorithm<Key, ?>) Jwts.SIG.get().forKey(algorithm);
        this.signingKey = signingKey;
        this.ttl = ttl;
        this.time = time;
        this.parser = Jwts.parser()
                .clock(() -> Date.from(time.instant()))
                .sig()
                .clear()
                .add(this.algorithm)
                .and()
                .keyLocator(header -> verificationKey)
                .build();
        try {
            if (signingKey != null) parser.parseSignedClaims(sign(new JwtClaims(AuthInfo.ANONYMOUS, null), signingKey));
        } catch (JwtException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    @Override
    public boolean canIssue() {
        return signingKey != null;
    }

    @Override
    public String issue(JwtClaims claims) {
        if (signingKey == null) throw new IllegalStateException("no key to sign with");
        return sign(claims, signingKey);
    }

    private String sign(JwtClaims claims, Key key) {
        var token = Jwts.builder()
                .claim(USER, claims.login().user())
                .claim(REVISION, claims.login().authRevision());
        var digest = claims.digest();
        if (digest != null) {
            token.claim(PASSWORD_DIGEST, digest.password()).claim(PERMISSIONS_DIGEST, digest.permissions());
        }
        return token.expiration(new Date(time.millis() + ttl.toMillis()))
                .signWith(key, algorithm)
                .compact();
    }

    @Override
    public TokenProvider.Verification verify(String token) {
        var verified = cache.getIfPresent(token);
        if (verified == null) {
            verified = parse(token);
            // Invalid tokens are not cached, because anybody could displace the valid ones with them.
            if (verified == null) return () -> null;
            cache.put(token, verified);
        }
        return verified;
    }

    @Override
    public TokenProvider.@Nullable Verification cached(String token) {
        return cache.getIfPresent(token);
    }

    private Claims signedClaims(String token) {
        try {
            return parser.parseSignedClaims(token).getPayload();
        } catch (ExpiredJwtException expired) {
            return expired.getClaims(); // the library checks the signature first
        }
    }

    private @Nullable VerifiedToken parse(String token) {
        try {
            var claims = signedClaims(token);
            var expiration = claims.getExpiration();
            var digest = claims.get(PASSWORD_DIGEST) instanceof String password
                            && claims.get(PERMISSIONS_DIGEST) instanceof String permissions
                    ? new UserDigest(password, permissions)
                    : null;
            return claims.get(USER) instanceof String user && claims.get(REVISION) instanceof Number revision
                    ? new VerifiedToken(
                            new JwtClaims(new AuthInfo(user, revision.longValue()), digest),
                            expiration == null ? Long.MAX_VALUE : expiration.getTime(),
                            time)
                    : null;
        } catch (JwtException | IllegalArgumentException e) {
            return null;
        }
    }
}
