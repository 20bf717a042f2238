package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthStatusResponse;
import io.actd.protocol.api.AuthenticateRequest;
import java.util.concurrent.CompletionStage;

/**
 * Confirms that this member has the source's current users and roles. A forwarded call carries the credentials of the
 * standby, so only this member can check the caller's permissions, and it must not do so with an old copy. Thread-safe.
 */
final class SourceUsers {
    private final LocalMember member;
    private final SharedRequest<AuthStatusResponse> status;

    SourceUsers(LocalMember member) {
        this.member = member;
        this.status = new SharedRequest<>(() -> member.source.onAnyMember(SourceUsers::readStatus));
    }

    /** The stage fails if the source has changed its users or roles before this call, and they are not copied yet. */
    CompletionStage<Void> requireCurrent() {
        // Without credentials, the source itself treats the call as that of a stranger.
        if (!member.settings.hasCredentials()) return Stages.done();
        return status.get().thenAccept(theirs -> {
            var own = member.api.state().auth();
            boolean isCurrent = theirs.getEnabled() == own.enabled()
                    && (!own.enabled() || Long.compareUnsigned(theirs.getAuthRevision(), own.revision()) <= 0);
            StandbyException.throwIf(!isCurrent, "it is copying the changed users and roles of the source");
        });
    }

    private static CompletionStage<AuthStatusResponse> readStatus(SourceMember from) {
        return from.authStatus().thenCompose(status -> status.map(Stages::of).orElseGet(() -> requireNoAuth(from)));
    }

    /** etcd 3.4 tells only whether authentication is enabled, in the error for a login. */
    private static CompletionStage<AuthStatusResponse> requireNoAuth(SourceMember from) {
        var login = from.send(
                AuthGrpc.getAuthenticateMethod(),
                AuthenticateRequest.getDefaultInstance(),
                "",
                SourceMember.TIMEOUT,
                bytes -> true);
        return login.handle((accepted, failure) -> {
            if (failure != null && Stages.cause(failure) instanceof SourceException error) {
                if (error.is(EtcdError.AUTH_NOT_ENABLED)) return AuthStatusResponse.getDefaultInstance();
                if (error.isTransient()) throw error;
            }
            throw new RequestException(
                    EtcdError.STANDBY_READ_ONLY, "it cannot forward them to etcd 3.4 while authentication is enabled");
        });
    }
}
