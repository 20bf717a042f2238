package io.actd.requests;

import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.auth.AuthState.UserDigest;
import io.actd.statemachine.operation.AuthInfo;
import org.jspecify.annotations.Nullable;

/**
 * What a JWT says about its user.
 *
 * <p>Key access requires the current auth revision (spec A-24). If the digest shows that the user has not changed since
 * the login, the member that receives a call uses its own auth revision in place of the token's, as it does for a
 * simple token. The log and its checks therefore know nothing of digests, and members of any version apply the command
 * alike.
 *
 * @param login the user, and the auth revision at which the password was checked
 * @param digest the user at that revision; null in a token that etcd issued
 */
public record JwtClaims(AuthInfo login, @Nullable UserDigest digest) {
    /** Returns the identity of the bearer in this state, or null if the user was deleted or has a new password. */
    @Nullable
    AuthInfo identityIn(AuthState auth) {
        if (digest == null) return login;
        // Also for a token that is ahead of this state: after a restore, the same revisions have other users.
        var current = auth.digest(login.user());
        if (current == null || !current.password().equals(digest.password())) return null;
        boolean behind = Long.compareUnsigned(login.authRevision(), auth.revision()) < 0;
        return behind && current.equals(digest) ? new AuthInfo(login.user(), auth.revision()) : login;
    }
}
