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
    private static final long REMEMBERED_BYTES =
            Math.min(8L << 20, Runtime.getRuntime().maxMemory() / 100);

    private static final int OBJECTS_BYTES = 200;

    private record Proved(AuthInfo who, long endMillis) {}

    private final SecureDigestAlgorithm<Key, ?> method;
    private final @Nullable Key signing;
    private final JwtParser parser;
    private final Duration life;
    private final Cache<String, Proved> proved = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(REMEMBERED_BYTES)
            .weigher((String token, Proved about) ->
                    token.length() + 2 * about.who.user().length() + OBJECTS_BYTES)
            .build();

    /**
     * @param method the algorithm as RFC 7518 names it, e.g. {@code ES256}; tokens signed with another one are rejected
     * @param signing the private key or shared secret; null if this member only verifies tokens
     * @param checking the public key; the same as {@code signing} if that is a shared secret
     * @param life time to live of a new token; using the token does not extend it
     * @throws IllegalArgumentException if a key does not suit the algorithm, or the two keys do not match
     */
    @SuppressWarnings("unchecked") // the library checks the key type on use
    public JwtTokenProvider(String method, @Nullable Key signing, Key checking, Duration life) {
        this.method = (SecureDigestAlgorithm<Key, ?>) Jwts.SIG.get().forKey(method);
        this.signing = signing;
        this.life = life;
        this.parser = Jwts.parser()
                .sig()
                .clear()
                .add(this.method)
                .and()
                .keyLocator(header -> checking)
                .build();
        try {
            if (signing != null) parser.parseSignedClaims(sign("", 0, signing));
        } catch (JwtException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** False if there is only a verification key. */
    public boolean canIssue() {
        return signing != null;
    }

    /**
     * Returns a signed token for the user.
     *
     * @param authRevision the auth revision at which the password was checked
     * @throws IllegalStateException unless {@link #canIssue}
     */
    public String issue(String user, long authRevision) {
        if (signing == null) throw new IllegalStateException("no key to sign with");
        return sign(user, authRevision, signing);
    }

    private String sign(String user, long authRevision, Key key) {
        return Jwts.builder()
                .claim(USER, user)
                .claim(REVISION, authRevision)
                .expiration(new Date(System.currentTimeMillis() + life.toMillis()))
                .signWith(key, method)
                .compact();
    }

    /** Returns the identity in the token, or null if the token is invalid or has expired. */
    public @Nullable AuthInfo check(String token) {
        var known = proved.getIfPresent(token);
        if (known == null) {
            known = prove(token);
            if (known == null) return null;
            proved.put(token, known);
        }
        return System.currentTimeMillis() < known.endMillis ? known.who : null;
    }

    private @Nullable Proved prove(String token) {
        try {
            Claims claims = parser.parseSignedClaims(token).getPayload();
            var end = claims.getExpiration();
            return claims.get(USER) instanceof String user && claims.get(REVISION) instanceof Number revision
                    ? new Proved(new AuthInfo(user, revision.longValue()), end == null ? Long.MAX_VALUE : end.getTime())
                    : null;
        } catch (JwtException | IllegalArgumentException e) {
            return null;
        }
    }
}
