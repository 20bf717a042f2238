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
 * JSON web tokens: they carry their user, the auth revision and their end, so no member has to remember them (spec A-23). Any
 * process with the public key can check them. Thread-safe.
 */
public final class JwtTokenProvider implements TokenProvider {
    private static final String USER = "username";
    private static final String REVISION = "revision";

    /** Checking a signature takes up to a hundred times as long as a Get, so valid tokens are remembered. */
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
     * @param method as RFC 7518 names it, e.g. {@code ES256}; tokens signed in another way are refused
     * @param signing null if this member only checks tokens
     * @param checking the public key; the same as {@code signing} if that is a shared secret
     * @param life of a new token, whether it is used or not
     * @throws IllegalArgumentException if a key is not of that method's kind, or the two do not belong together
     */
    @SuppressWarnings("unchecked") // the library checks the kind of a key when it is used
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

    /** False if there is only a key to check tokens with. */
    public boolean canIssue() {
        return signing != null;
    }

    /** @param authRevision auth revision at which the password was checked */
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

    /** The identity in the token; null if the token is not valid or has expired. */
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
