package io.actd.requests.auth;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletionStage;

/** Exchanges a password for a token. Passwords are checked on their own threads, and tokens have their own budget. */
public interface Login extends Procedure, Operation.Simple {

    /** Requires no permission, so that anybody may try, even with an expired token. */
    @Override
    default void authorize(Permissions caller, State state) {}

    /**
     * Checks a user's password against {@code auth}. The stage fails with {@code AUTH_FAILED} if it is wrong.
     *
     * @throws RequestException if authentication is disabled, or if the user does not exist or has no password; also
     *     for the empty password, whatever hash the user has
     */
    static CompletionStage<Void> checkPassword(String name, String password, AuthState auth, Call call) {
        var user = auth.user(name);
        EtcdError.AUTH_NOT_ENABLED.throwIf(!auth.enabled());
        if (user == null) throw new RequestException(EtcdError.AUTH_FAILED);
        EtcdError.NO_PASSWORD_USER.throwIf(user.getOptions().getNoPassword());
        EtcdError.AUTH_FAILED.throwIf(isEmpty(password));
        return call.processor()
                .passwords()
                .matches(password, user.getPassword().toStringUtf8(), call)
                .thenAccept(matches -> EtcdError.AUTH_FAILED.throwIf(!matches));
    }

    /** Returns whether bcrypt takes this for the empty password. It repeats a password with its terminating NUL. */
    static boolean isEmpty(String password) {
        return password.chars().limit(HashPassword.MAX_PASSWORD_BYTES).allMatch(c -> c == 0);
    }
}
