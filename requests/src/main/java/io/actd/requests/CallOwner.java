package io.actd.requests;

import com.google.protobuf.ByteString;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.AuthInfo;
import org.jspecify.annotations.Nullable;

/**
 * The user who has begun a stream, or a wait for a lock. Such a call outlives its token, but not the password for which
 * the token was issued. A hash is salted, so it also tells a user from a later one with the same name and password.
 *
 * @param passwordHash null if a certificate or an outside issuer has identified the user
 */
record CallOwner(AuthInfo identity, @Nullable ByteString passwordHash) {
    static CallOwner of(AuthInfo identity, Caller.Credentials.Presented credentials, AuthState auth) {
        boolean hasLoggedIn = credentials.token != null && !identity.isExternal();
        return new CallOwner(identity, hasLoggedIn ? hashOf(identity, auth) : null);
    }

    /** Returns whether the user has been deleted or given a password since the login. */
    boolean isLoggedOut(AuthState auth) {
        return auth.enabled() && passwordHash != null && !passwordHash.equals(hashOf(identity, auth));
    }

    private static ByteString hashOf(AuthInfo identity, AuthState auth) {
        var user = auth.user(identity.user());
        return user == null ? ByteString.EMPTY : user.getPassword();
    }
}
