package io.actd.requests;

import com.google.common.base.Suppliers;
import com.google.common.primitives.Longs;
import io.actd.actors.api.ReadApi;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.requests.Caller.Credentials;
import io.actd.requests.scheduler.Client;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.auth.RevokedTokens;
import io.actd.statemachine.auth.SimpleTokens;
import io.actd.statemachine.operation.AuthInfo;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the user behind a caller's credentials, in the applied state (spec ). Thread-safe.
 *
 * @param external null if the member accepts only its own tokens
 */
record Authenticator(
        ReadApi member, AuthConfig config, @Nullable ExternalTokens external) {
    /** How long a token of StatusAuthenticate stays valid after its last use. */
    private static final Duration STATUS_TOKEN_TTL = Duration.ofMinutes(5);

    /** Returns the identity of the caller, or null if this member does not currently accept its token (spec A-19). */
    @Nullable
    AuthInfo find(Caller caller, AuthState auth) {
        return switch (caller.credentials()) {
            case Credentials.Trusted(var user) ->
                user.equals(AuthInfo.MEMBER) || user.equals(AuthInfo.ANONYMOUS) ? user : user.at(auth.revision());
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
        if (externalVerdict(caller) instanceof ExternalTokens.Accepted accepted) {
            return refusal(accepted, auth) == null
                    ? new AuthInfo(accepted.user(), auth.revision(), accepted.roles())
                    : null;
        }
        if (config.tokens() instanceof TokenProvider.Simple(var ttl)) return findSimple(token, ttl, auth);
        var claims = claims(caller);
        return claims == null ? null : claims.identityIn(auth);
    }

    private @Nullable AuthInfo findSimple(String token, Duration ttl, AuthState auth) {
        var user = SimpleTokens.of(member.state().current()).use(token, ttl);
        return user == null ? null : new AuthInfo(user, auth.revision());
    }

    /** Returns what the outside issuer's token is worth, or null unless the caller has one that is verified. */
    private ExternalTokens.@Nullable Verdict externalVerdict(Caller caller) {
        if (external == null || needsVerification(caller)) return null;
        return caller.credentials() instanceof Credentials.Presented presented ? presented.externalVerdict : null;
    }

    /** Returns why a genuine token of an outside issuer identifies nobody now, or null if it does. */
    private @Nullable EtcdError refusal(ExternalTokens.Accepted token, AuthState auth) {
        var state = member.state().current();
        if (state.clock().epochMillis() >= token.expiresAtMillis()
                || RevokedTokens.of(state).containsId(token.revocationId())) {
            return EtcdError.INVALID_AUTH_TOKEN;
        }
        if (!member.state().members().allows(Feature.EXTERNAL_USERS)) return EtcdError.EXTERNAL_USERS_NOT_CAPABLE;
        return auth.user(token.user()) == null ? null : EtcdError.EXTERNAL_USER_CONFLICT;
    }

    /** Returns the outside issuer whose token identifies the caller, or null. */
    @Nullable
    String tokenIssuer(Caller caller) {
        var auth = member.state().auth();
        return auth.enabled()
                        && externalVerdict(caller) instanceof ExternalTokens.Accepted accepted
                        && refusal(accepted, auth) == null
                ? accepted.issuer()
                : null;
    }

    /** Returns the verifier to ask about a token, or null unless there is one and the token has the parts of a JWT. */
    private @Nullable ExternalTokens externalFor(String token) {
        return external != null && token.indexOf('.', token.indexOf('.') + 1) > 0 ? external : null;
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
        if (!(caller.credentials() instanceof Credentials.Presented presented)
                || presented.token == null
                || isStatusToken(presented.token)
                || presented.verification != null
                || presented.externalVerdict != null) {
            return false;
        }
        var issuer = externalFor(presented.token);
        var accepted = issuer == null ? null : issuer.cached(presented.token);
        if (accepted != null) {
            presented.externalVerdict = accepted;
            return false;
        }
        if (!(config.tokens() instanceof TokenProvider.Jwt jwt)) return issuer != null;
        var cached = jwt.cached(presented.token);
        if (cached != null) presented.verification = cached;
        return cached == null;
    }

    /**
     * Checks the signature of the caller's JWT. No other method does, so the others may run on an event loop. The
     * member's own key comes first, so that its own tokens never wait for an outside issuer.
     *
     * @param pool continues the work after such a wait
     */
    CompletionStage<?> verify(Caller caller, Executor pool) {
        if (caller.credentials() instanceof Credentials.Presented presented && presented.token != null) {
            var own = config.tokens() instanceof TokenProvider.Jwt jwt ? jwt.verify(presented.token) : null;
            var issuer = own != null && own.claims() != null ? null : externalFor(presented.token);
            if (issuer != null) {
                return issuer.verify(presented.token, pool).thenAccept(verdict -> presented.externalVerdict = verdict);
            }
            presented.verification = own;
        }
        return CompletableFuture.completedFuture(null);
    }

    private static @Nullable String token(Caller caller) {
        return caller.credentials() instanceof Credentials.Presented presented ? presented.token : null;
    }

    /**
     * Returns the identity of the caller.
     *
     * @throws RequestException with {@code INVALID_AUTH_TOKEN}, or for a genuine JWT with {@code AUTH_OLD_REVISION}, as
     *     etcd does on key access. The token of an outside issuer may have a more specific error
     */
    AuthInfo identify(Caller caller, AuthState auth) {
        var identity = find(caller, auth);
        if (identity != null) return identity;
        var error =
                switch (externalVerdict(caller)) {
                    case ExternalTokens.Accepted accepted -> refusal(accepted, auth);
                    case ExternalTokens.Rejected rejected -> rejected.error();
                    case null -> claims(caller) == null ? null : EtcdError.AUTH_OLD_REVISION;
                };
        throw new RequestException(error == null ? EtcdError.INVALID_AUTH_TOKEN : error);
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
