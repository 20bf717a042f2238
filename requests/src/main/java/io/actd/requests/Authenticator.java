package io.actd.requests;

import com.google.common.base.Suppliers;
import com.google.common.primitives.Longs;
import io.actd.actors.api.ReadApi;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.requests.Caller.Credentials;
import io.actd.requests.scheduler.Client;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.auth.RevokedTokens;
import io.actd.statemachine.auth.SimpleTokens;
import io.actd.statemachine.operation.AuthInfo;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Finds the user behind a caller's credentials, in the applied state (spec ). Thread-safe. */
record Authenticator(ReadApi member, AuthConfig config) {
    /** How long a token of StatusAuthenticate stays valid after its last use. */
    private static final Duration STATUS_TOKEN_TTL = Duration.ofMinutes(5);

    /** Returns the identity of the caller, or null if this member does not currently accept its token (spec A-19). */
    private @Nullable AuthInfo find(Caller caller, AuthState auth) {
        return switch (caller.credentials()) {
            case Credentials.Trusted(var user) ->
                user.equals(AuthInfo.MEMBER) || user.equals(AuthInfo.ANONYMOUS)
                        ? user
                        : new AuthInfo(user.user(), auth.revision());
            case Credentials.Presented presented -> {
                if (!auth.enabled()) yield AuthInfo.ANONYMOUS;
                if (presented.token != null) yield findBearer(caller, presented.token, auth);
                var name = config.clientCertAuth() ? presented.commonName.get() : null;
                yield name == null ? AuthInfo.ANONYMOUS : new AuthInfo(name, auth.revision());
            }
        };
    }

    private @Nullable AuthInfo findBearer(Caller caller, String token, AuthState auth) {
        if (isStatusToken(token)) return findSimple(token, STATUS_TOKEN_TTL, auth);
        if (config.tokens() instanceof TokenProvider.Simple(var ttl)) return findSimple(token, ttl, auth);
        var claims = claims(caller);
        return claims == null ? null : claims.identityIn(auth);
    }

    private @Nullable AuthInfo findSimple(String token, Duration ttl, AuthState auth) {
        var user = SimpleTokens.of(member.state().current()).use(token, ttl);
        return user == null ? null : new AuthInfo(user, auth.revision());
    }

    private static boolean isStatusToken(@Nullable String token) {
        return token != null && token.startsWith(TokenProvider.STATUS_PREFIX);
    }

    /** Returns the claims of the caller's JWT, or null unless it has one that is verified, valid and not revoked. */
    private @Nullable JwtClaims claims(Caller caller) {
        if (needsVerification(caller) || !(caller.credentials() instanceof Credentials.Presented presented)) {
            return null;
        }
        var verification = presented.verification;
        var claims = verification == null ? null : verification.claims();
        if (claims == null || presented.token == null) return null;
        var revoked = RevokedTokens.of(member.state().current());
        return revoked.contains(claims.login().user(), presented.token) ? null : claims;
    }

    /**
     * Returns whether the caller has a JWT that identifies nobody until {@link #verify} has run. This does not depend
     * on whether authentication is enabled, because that may change during the call.
     */
    boolean needsVerification(Caller caller) {
        if (!(config.tokens() instanceof TokenProvider.Jwt jwt)
                || !(caller.credentials() instanceof Credentials.Presented presented)
                || presented.token == null
                || isStatusToken(presented.token)
                || presented.verification != null) {
            return false;
        }
        var cached = jwt.cached(presented.token);
        if (cached != null) presented.verification = cached;
        return cached == null;
    }

    /** Checks the signature of the caller's JWT. No other method does, so the others may run on an event loop. */
    void verify(Caller caller) {
        if (config.tokens() instanceof TokenProvider.Jwt jwt
                && caller.credentials() instanceof Credentials.Presented presented
                && presented.token != null) {
            presented.verification = jwt.verify(presented.token);
        }
    }

    private static @Nullable String token(Caller caller) {
        return caller.credentials() instanceof Credentials.Presented presented ? presented.token : null;
    }

    /**
     * Returns the identity of the caller.
     *
     * @throws RequestException with {@code INVALID_AUTH_TOKEN}, or for a genuine JWT with {@code AUTH_OLD_REVISION}, as
     *     etcd does on key access
     */
    AuthInfo identify(Caller caller, AuthState auth) {
        var identity = find(caller, auth);
        if (identity != null) return identity;
        throw new RequestException(claims(caller) == null ? EtcdError.INVALID_AUTH_TOKEN : EtcdError.AUTH_OLD_REVISION);
    }

    /** Returns the user, or else the name in the certificate; null if there is neither, or if the token is invalid. */
    @Nullable
    String userName(Caller caller) {
        var identity = find(caller, member.state().auth());
        if (identity == null) return null;
        return identity.user().isEmpty() && caller.credentials() instanceof Credentials.Presented presented
                ? presented.commonName.get()
                : identity.user();
    }

    /**
     * Returns whose share a caller uses: that of its user, or else of its certificate, or else of its address. A token
     * that this member does not accept identifies nobody.
     */
    Client client(Caller caller) {
        var identity = find(caller, member.state().auth());
        if (AuthInfo.MEMBER.equals(identity)) return Client.MEMBER;
        if (identity != null && !identity.user().isEmpty()) return new Client(Client.Kind.USER, identity.user());
        var name = caller.credentials() instanceof Credentials.Presented presented ? presented.commonName.get() : null;
        return name == null || name.isEmpty()
                ? Client.at(caller.origin().address())
                : new Client(Client.Kind.CERTIFICATE, name);
    }

    /**
     * Returns the caller's current permissions. The token is validated only if they are used.
     *
     * @param forStatus whether the operation only reports a status, so that a token of StatusAuthenticate suffices
     */
    AuthChecks permissions(
            Caller caller, boolean forStatus, AuthChecks.Mode mode, BiConsumer<AuthInfo, AuthState> onIdentified) {
        var auth = member.state().auth();
        return new AuthChecks(
                auth,
                Suppliers.memoize(() -> {
                    EtcdError.INVALID_AUTH_TOKEN.throwIf(!forStatus && auth.enabled() && isStatusToken(token(caller)));
                    var identity = identify(caller, auth);
                    onIdentified.accept(identity, auth);
                    return identity;
                }),
                member.state().leases(),
                member.state().members(),
                mode);
    }

    /** Returns whether the token may have been issued by a member that has applied more entries than this one. */
    boolean isTokenAhead(Caller caller) {
        var token = token(caller);
        var auth = member.state().auth();
        if (token == null || !auth.enabled()) return false;
        if (config.tokens() instanceof TokenProvider.Simple) {
            var index = Longs.tryParse(token.substring(token.lastIndexOf('.') + 1)); // of its entry in the log
            return index != null && index > member.state().appliedIndex();
        }
        var claims = claims(caller);
        return claims != null && Long.compareUnsigned(claims.login().authRevision(), auth.revision()) > 0;
    }
}
