package io.actd.requests.auth;

import com.google.common.base.Utf8;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.auth.UserCommands;
import io.actd.statemachine.operation.Operation;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Replaces the password of a command by its hash, so that only the hash is replicated (spec ). Only a caller
 * who may send the command can make the member compute one.
 *
 * <p>As in etcd, a password takes precedence over a hash, and both are ignored for a user with {@code no_password}.
 *
 * @param givenHash the caller's own hash in Base64, or empty
 * @param noPassword whether the user has the option {@code no_password}
 * @param withHash returns the command for a hash in Base64
 */
public record HashPassword(
        Message request,
        String password,
        String givenHash,
        Predicate<AuthState> noPassword,
        Function<String, Operation> withHash)
        implements Procedure, Operation.Delegating {
    /** bcrypt would silently truncate longer passwords. */
    static final int MAX_PASSWORD_BYTES = 72;

    /** Returns the operation for a UserAdd. After a request without any credential, no password matches. */
    public static Operation userAdd(AuthUserAddRequest request) {
        Function<String, Operation> add = hash -> new UserCommands.Add(
                request.toBuilder().clearPassword().setHashedPassword(hash).build());
        var password = request.getPassword();
        var givenHash = request.getHashedPassword();
        boolean noPassword = request.getOptions().getNoPassword();
        if (noPassword && password.isEmpty() && givenHash.isEmpty()) return add.apply("");
        return new HashPassword(request, password, givenHash, auth -> noPassword, add);
    }

    /** Returns the operation for a UserChangePassword. After a request without any credential, no password matches. */
    public static Operation changePassword(AuthUserChangePasswordRequest request) {
        Function<String, Operation> change = hash -> new UserCommands.ChangePassword(
                request.toBuilder().clearPassword().setHashedPassword(hash).build());
        Predicate<AuthState> noPassword = auth -> {
            var user = auth.user(request.getName());
            return user != null && user.getOptions().getNoPassword();
        };
        return new HashPassword(request, request.getPassword(), request.getHashedPassword(), noPassword, change);
    }

    @Override
    public Policy policy() {
        return delegate().policy().with(Consistency.REPLICATED);
    }

    @Override
    public Operation delegate() {
        return withHash.apply(givenHash);
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        var auth = call.member().state().auth();
        boolean ignored = noPassword.test(auth);
        if (ignored) {
            AuthWarnings.warn(call, "ignored the password for a user with the option no_password");
            // A change still needs the hash, because the user may be replaced before the change is applied.
            if (request instanceof AuthUserAddRequest) return call.execute(withHash.apply(""), Message.class);
        }
        boolean changesRoot = request instanceof AuthUserChangePasswordRequest change
                && change.getName().equals(AuthState.ROOT);
        var hash = encodedHash(call);
        if (changesRoot && auth.enabled() && !ignored && Login.isEmpty(password)) {
            hash = hash.thenCompose(
                    encoded -> RootLockout.check(decode(encoded), call).thenApply(checked -> encoded));
        }
        return hash.thenCompose(encoded -> call.execute(withHash.apply(encoded), Message.class));
    }

    /** Returns the hash to store, in Base64; empty if the request has no credential. */
    private CompletionStage<String> encodedHash(Call call) {
        if (password.isEmpty()) {
            if (givenHash.isEmpty()) {
                AuthWarnings.warn(call, "a user was given no password, and cannot log in with one");
            }
            return CompletableFuture.completedFuture(givenHash);
        }
        if (!givenHash.isEmpty()) {
            AuthWarnings.warn(call, "ignored hashedPassword in a request that also has a password");
        }
        EtcdError.PASSWORD_TOO_LONG.throwIf(Utf8.encodedLength(password) > MAX_PASSWORD_BYTES);
        return call.processor().passwords().hash(password, call).thenApply(hash -> Base64.getEncoder()
                .encodeToString(hash.getBytes(StandardCharsets.US_ASCII)));
    }

    private static String decode(String encodedHash) {
        try {
            return new String(Base64.getDecoder().decode(encodedHash), StandardCharsets.US_ASCII);
        } catch (IllegalArgumentException notBase64) {
            throw new RequestException(EtcdError.NO_PASSWORD_USER); // as the command would
        }
    }
}
