package io.actd.grpc.auth;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.Permission;
import io.actd.grpc.call.UnaryCall;
import io.actd.persistence.state.AuthChecks;
import io.actd.persistence.state.AuthInfo;
import io.actd.persistence.state.AuthState;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Authenticates the caller and authorizes its request. Adds no cost while auth is disabled. */
public final class AccessControl {
    /** An authorization check. Returns the error, or null if the request is allowed. */
    @FunctionalInterface
    public interface Check extends Function<AuthChecks, @Nullable EtcdError> {}

    private final ReadApi member;
    private final AuthConfig config;

    /**
     * @param member provides the applied users, roles and simple tokens
     */
    public AccessControl(ReadApi member, AuthConfig config) {
        this.member = member;
        this.config = config;
    }

    /** Returns the identity of the caller, or null if this member does not currently accept its token (spec A-19). */
    public @Nullable AuthInfo authenticate(Caller caller) {
        var auth = member.state().auth();
        if (!auth.enabled()) return AuthInfo.ANONYMOUS;
        var token = caller.token();
        if (token != null) return authenticate(token, auth);
        var tls = caller.tls();
        var userName = config.clientCertAuth() && tls != null ? CommonName.of(tls) : null;
        return userName == null ? AuthInfo.ANONYMOUS : new AuthInfo(userName, auth.revision());
    }

    private @Nullable AuthInfo authenticate(String token, AuthState auth) {
        return switch (config.tokens()) {
            case TokenProvider.Simple simple -> {
                var user = member.state().tokens().use(token, simple.ttl());
                yield user == null ? null : new AuthInfo(user, auth.revision());
            }
            case JwtTokenProvider jwt -> {
                var claims = jwt.verify(token);
                yield claims == null ? null : claims.identityIn(auth);
            }
            case TokenProvider.None none -> null;
        };
    }

    /**
     * Returns the authenticated user, or else the common name of the client certificate; null if there is neither, or
     * if the token is invalid.
     */
    public @Nullable String userName(Caller caller) {
        var authInfo = authenticate(caller);
        if (authInfo != null && !authInfo.user().isEmpty()) return authInfo.user();
        var tls = caller.tls();
        return authInfo == null || tls == null ? null : CommonName.of(tls);
    }

    /** Runs the check for the caller. Returns the error, or null if the request is allowed. */
    public @Nullable EtcdError authorize(Caller caller, Check check) {
        while (true) {
            var before = member.state().auth();
            if (!before.enabled()) return null;
            var identity = authenticate(caller);
            if (identity == null) return tokenError(caller);
            var error = check.apply(member.state().checks(identity));
            // A change between the two steps makes any identity old.
            if (error != EtcdError.AUTH_OLD_REVISION || member.state().auth() == before) return error;
        }
    }

    /** Returns why the caller's token is not accepted. For a genuine JWT, that is the error which etcd gives on key access. */
    private EtcdError tokenError(Caller caller) {
        var token = caller.token();
        boolean genuine = token != null && config.tokens() instanceof JwtTokenProvider jwt && jwt.verify(token) != null;
        return genuine ? EtcdError.AUTH_OLD_REVISION : EtcdError.INVALID_AUTH_TOKEN;
    }

    /** Returns the error if the caller lacks the permission, otherwise null. */
    public @Nullable EtcdError admit(Caller caller, Permission permission) {
        return switch (permission) {
            case ROOT -> authorize(caller, AuthChecks::requireRoot);
            case USER -> authorize(caller, AuthChecks::requireAuthenticated);
            case ANYBODY, CHECKED_LATER -> null;
        };
    }

    /**
     * Fails the call if the check denies it.
     *
     * @return true if the call was rejected
     */
    public boolean rejectIfDenied(UnaryCall call, Check check) {
        var denial = authorize(call.caller(), check);
        if (denial != null) call.reject(denial);
        return denial != null;
    }

    /**
     * Runs the read if the check allows it. If users or permissions changed during the read, checks and reads again
     * (spec A-24).
     */
    public Outcome read(Caller caller, Check check, Supplier<Outcome> read) {
        while (true) {
            var before = member.state().auth();
            var denial = authorize(caller, check);
            if (denial != null) return Outcome.failure(denial);
            var outcome = read.get();
            if (member.state().auth() == before) return outcome;
        }
    }

    /**
     * Passes the identity of the caller to {@code then}, or completes {@code callback} with an error if the token is
     * invalid.
     */
    public void identify(Caller caller, ResponseCallback callback, Consumer<AuthInfo> then) {
        var authInfo = authenticate(caller);
        if (authInfo != null) {
            then.accept(authInfo);
            return;
        }
        Runnable retry = () -> {
            var retried = authenticate(caller);
            if (retried != null) then.accept(retried);
            else callback.complete(Outcome.failure(tokenError(caller)));
        };
        afterTokenApplied(caller, retry, denial -> callback.complete(Outcome.failure(denial)));
    }

    /**
     * Runs {@code then} once this member can validate the caller's token. Another member may have issued it a moment
     * ago; in that case a linearizable read comes first, and {@code onError} receives its error.
     */
    public void afterTokenApplied(Caller caller, Runnable then, Consumer<EtcdError> onError) {
        if (!isTokenAhead(caller)) {
            then.run();
            return;
        }
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                then.run();
            }

            @Override
            public void reject(EtcdError denial) {
                onError.accept(denial);
            }
        });
    }

    /** Whether the token may have been issued by a member that has applied more entries than this one. */
    public boolean isTokenAhead(Caller caller) {
        var token = caller.token();
        var auth = member.state().auth();
        if (token == null || !auth.enabled()) return false;
        return switch (config.tokens()) {
            case TokenProvider.Simple simple -> isSimpleTokenAhead(token);
            case JwtTokenProvider jwt -> {
                var claims = jwt.verify(token);
                yield claims != null && Long.compareUnsigned(claims.login().authRevision(), auth.revision()) > 0;
            }
            case TokenProvider.None none -> false;
        };
    }

    /** A simple token ends with the log index of its Authenticate entry. */
    private boolean isSimpleTokenAhead(String token) {
        try {
            long index = Long.parseUnsignedLong(token, token.lastIndexOf('.') + 1, token.length(), 10);
            return Long.compareUnsigned(index, member.state().appliedIndex()) > 0;
        } catch (NumberFormatException e) {
            return false;
        }
    }
}
