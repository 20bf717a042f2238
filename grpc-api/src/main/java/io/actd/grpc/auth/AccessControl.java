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
    public @Nullable AuthInfo who(Caller caller) {
        var auth = member.state().auth();
        if (!auth.enabled()) return AuthInfo.ANONYMOUS;
        var token = caller.token();
        if (token != null) return who(token, auth);
        var tls = caller.tls();
        var name = config.certificates() && tls != null ? CommonName.of(tls) : null;
        return name == null ? AuthInfo.ANONYMOUS : new AuthInfo(name, auth.revision());
    }

    private @Nullable AuthInfo who(String token, AuthState auth) {
        return switch (config.tokens()) {
            case TokenProvider.Simple simple -> {
                var user = member.state().tokens().use(token, simple.life());
                yield user == null ? null : new AuthInfo(user, auth.revision());
            }
            case JwtTokenProvider signed -> signed.check(token);
            case TokenProvider.None none -> null;
        };
    }

    /**
     * Returns the authenticated user, or else the common name of the client certificate; null if there is neither, or
     * if the token is invalid.
     */
    public @Nullable String name(Caller caller) {
        var who = who(caller);
        if (who != null && !who.user().isEmpty()) return who.user();
        var tls = caller.tls();
        return who == null || tls == null ? null : CommonName.of(tls);
    }

    /** Runs the check for the caller. Returns the error, or null if the request is allowed. */
    public @Nullable EtcdError refusal(Caller caller, Check check) {
        if (!member.state().auth().enabled()) return null;
        var who = who(caller);
        return who == null
                ? EtcdError.INVALID_AUTH_TOKEN
                : check.apply(member.state().checks(who));
    }

    /** Returns the error if the caller lacks the permission, otherwise null. */
    public @Nullable EtcdError admit(Caller caller, Permission permission) {
        return switch (permission) {
            case ROOT -> refusal(caller, AuthChecks::requireRoot);
            case USER -> refusal(caller, AuthChecks::requireAuthenticated);
            case ANYBODY, CHECKED_LATER -> null;
        };
    }

    /**
     * Fails the call if the check denies it.
     *
     * @return true if the call was rejected
     */
    public boolean refuses(UnaryCall call, Check check) {
        var refusal = refusal(call.caller(), check);
        if (refusal != null) call.refuse(refusal);
        return refusal != null;
    }

    /**
     * Runs the read if the check allows it. If users or permissions changed during the read, checks and reads again
     * (spec A-24).
     */
    public Outcome read(Caller caller, Check check, Supplier<Outcome> read) {
        while (true) {
            var before = member.state().auth();
            var refusal = refusal(caller, check);
            if (refusal != null) return Outcome.failure(refusal);
            var outcome = read.get();
            if (member.state().auth() == before) return outcome;
        }
    }

    /**
     * Passes the identity of the caller to {@code then}, or completes {@code reply} with an error if the token is
     * invalid.
     */
    public void identify(Caller caller, ResponseCallback reply, Consumer<AuthInfo> then) {
        var who = who(caller);
        if (who != null) {
            then.accept(who);
            return;
        }
        Runnable known = () -> {
            var late = who(caller);
            if (late != null) then.accept(late);
            else reply.complete(Outcome.failure(EtcdError.INVALID_AUTH_TOKEN));
        };
        onceKnown(caller, known, refusal -> reply.complete(Outcome.failure(refusal)));
    }

    /**
     * Runs {@code then} once this member can validate the caller's token. Another member may have issued it a moment
     * ago; in that case a linearizable read comes first, and {@code refused} receives its error.
     */
    public void onceKnown(Caller caller, Runnable then, Consumer<EtcdError> refused) {
        if (!isFromElsewhere(caller)) {
            then.run();
            return;
        }
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                then.run();
            }

            @Override
            public void reject(EtcdError refusal) {
                refused.accept(refusal);
            }
        });
    }

    /** Whether the token may have been issued by a member that has applied more entries than this one. */
    public boolean isFromElsewhere(Caller caller) {
        var token = caller.token();
        var auth = member.state().auth();
        if (token == null || !auth.enabled()) return false;
        return switch (config.tokens()) {
            case TokenProvider.Simple simple -> isFromLaterLogin(token);
            case JwtTokenProvider signed -> {
                var who = signed.check(token);
                yield who != null && Long.compareUnsigned(who.authRevision(), auth.revision()) > 0;
            }
            case TokenProvider.None none -> false;
        };
    }

    /** A simple token ends with the log index of its Authenticate entry. */
    private boolean isFromLaterLogin(String token) {
        try {
            long index = Long.parseUnsignedLong(token, token.lastIndexOf('.') + 1, token.length(), 10);
            return Long.compareUnsigned(index, member.state().appliedIndex()) > 0;
        } catch (NumberFormatException e) {
            return false;
        }
    }
}
