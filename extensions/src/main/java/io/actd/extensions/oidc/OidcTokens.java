package io.actd.extensions.oidc;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.nimbusds.jose.jwk.JWKSet;
import io.actd.extensions.oidc.InvalidTokenException.Reason;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.requests.ExternalTokens;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Verifies tokens with the current keys and rules, and remembers the valid ones. Invalid tokens are not cached, because
 * anybody could displace the valid ones with them. Thread-safe.
 */
final class OidcTokens implements ExternalTokens {
    private static final long CACHE_BYTES =
            Math.min(16L << 20, Runtime.getRuntime().maxMemory() / 100);

    /** The objects of an entry, with a user name of the greatest length. */
    private static final int ENTRY_OVERHEAD_BYTES = 1000;

    /** Otherwise tokens that were used often would keep their successors out of a full cache. */
    private static final Duration MAX_CACHED = Duration.ofMinutes(10);

    /** A verdict holds only for the keys and rules that it was made with. */
    private record Entry(Accepted verdict, JWKSet keys, RoleMapping mapping) {}

    private final TokenVerifier verifier;
    private final IssuerKeys keys;
    private final RolesFile roles;
    private final Clock clock;
    private final OidcReporter reporter;
    private final Cache<String, Entry> cache = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(MAX_CACHED)
            .maximumWeight(CACHE_BYTES)
            .weigher((String token, Entry entry) ->
                    token.length() + Long.BYTES * entry.verdict.roles().size() + ENTRY_OVERHEAD_BYTES)
            .build();

    OidcTokens(OidcSettings settings, IssuerKeys keys, RolesFile roles, Clock clock, OidcReporter reporter) {
        this.verifier = new TokenVerifier(settings);
        this.keys = keys;
        this.roles = roles;
        this.clock = clock;
        this.reporter = reporter;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // both are replaced only when they change
    public @Nullable Accepted cached(String token) {
        var entry = token.length() > TokenVerifier.MAX_TOKEN_CHARS ? null : cache.getIfPresent(token);
        if (entry == null || entry.keys != keys.current() || entry.mapping != roles.current()) return null;
        return clock.epochMillis() < entry.verdict.expiresAtMillis() ? entry.verdict : null;
    }

    @Override
    public CompletionStage<Verdict> verify(String token, Executor pool) {
        try {
            return CompletableFuture.completedFuture(accept(token));
        } catch (InvalidTokenException invalid) {
            if (invalid.reason != Reason.KEY) return CompletableFuture.completedFuture(reject(invalid));
            return keys.refresh().thenApplyAsync(isReachable -> verifyAgain(token, isReachable), pool);
        }
    }

    private Verdict verifyAgain(String token, boolean isIssuerReachable) {
        try {
            return accept(token);
        } catch (InvalidTokenException invalid) {
            // The key may be a new one, which another member has.
            boolean cannotTell = invalid.reason == Reason.KEY && !isIssuerReachable;
            return cannotTell ? new Rejected(EtcdError.ISSUER_UNAVAILABLE) : reject(invalid);
        }
    }

    private Accepted accept(String token) throws InvalidTokenException {
        var known = cached(token);
        if (known != null) return known;
        var keySet = keys.current();
        var mapping = roles.current();
        var verdict = verifier.verify(token, keySet, mapping, clock.epochMillis());
        cache.put(token, new Entry(verdict, keySet, mapping));
        return verdict;
    }

    /** Clients compare the text of this error, so it cannot give the reason. */
    private Rejected reject(InvalidTokenException invalid) {
        reporter.onRejected(invalid);
        return new Rejected(EtcdError.INVALID_AUTH_TOKEN);
    }
}
