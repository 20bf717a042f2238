package io.actd.extensions.standby;

import com.google.protobuf.Message;
import io.actd.extensions.standby.source.SourceException;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.requests.CallContext;
import io.actd.requests.Caller.Credentials.Presented;
import io.actd.statemachine.auth.AuthState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The login of a client. A standby that forwards writes also logs the client in at the source, and attaches the
 * source's token to its own. So each member can forward calls as that user, and none stores a password or a token.
 */
record ForwardedLogin(LocalMember member, CallContext call, AuthenticateRequest request) {
    CompletionStage<Optional<Message>> run() {
        var checked = member.auth();
        return logInHere()
                .exceptionallyCompose(failure -> retryWithCurrentUsers(checked, failure))
                .thenCompose(response -> member.settings.forwardsWrites() && mayAskSource()
                        ? logInAtSource(response)
                        : Stages.of(response))
                .thenApply(Optional::of);
    }

    private CompletionStage<AuthenticateResponse> logInHere() {
        return call.execute(call.operation(), AuthenticateResponse.class);
    }

    /** Readers and operators must be able to log in quickly while the source is down, or is another cluster. */
    private boolean mayAskSource() {
        var state = member.state();
        return StandbyTable.follows(state.getPhase())
                && !state.getUsersOutdated()
                && member.sourceRevision.isResponding();
    }

    /** The user or its password may be newer than this member's copy. */
    private CompletionStage<AuthenticateResponse> retryWithCurrentUsers(AuthState checked, Throwable failure) {
        if (!mayAskSource()) return CompletableFuture.failedFuture(failure);
        return member.sourceUsers
                .awaitCurrent()
                .exceptionally(unavailable -> false)
                .thenCompose(
                        areCurrent -> member.auth() == checked ? CompletableFuture.failedFuture(failure) : logInHere());
    }

    /** If the source does not respond, the token has no attachment. Its first write then asks for another login. */
    private CompletionStage<AuthenticateResponse> logInAtSource(AuthenticateResponse own) {
        var login = member.source.onAnyMember(to -> to.authenticate(request)).thenApply(token -> own.toBuilder()
                .setToken(Presented.attach(own.getToken(), token))
                .build());
        return Stages.recover(login, SourceException.class, failure -> {
            if (failure.rejectsUser()) throw ForwardedCall.errorOf(failure);
            return Stages.of(own);
        });
    }
}
