package io.actd.requests.auth;

import com.google.common.base.Utf8;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.auth.UserCommands;
import io.actd.statemachine.operation.DelegatingOperation;
import io.actd.statemachine.operation.Operation;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Replaces the password of a command by its hash, so that only the hash is replicated (spec ). Only a caller who may send
 * the command can make the member compute one.
 *
 * @param withHash returns the command for a hash in Base64
 */
public record HashPassword(Message request, String password, Function<String, Operation> withHash)
        implements Procedure, DelegatingOperation {
    /** bcrypt would silently truncate longer passwords. */
    private static final int MAX_PASSWORD_BYTES = 72;

    public static Operation userAdd(AuthUserAddRequest request) {
        Function<String, Operation> add = hash -> new UserCommands.Add(
                request.toBuilder().clearPassword().setHashedPassword(hash).build());
        return request.getOptions().getNoPassword()
                ? add.apply("")
                : new HashPassword(request, request.getPassword(), add);
    }

    /** Returns the operation for a UserChangePassword. If the request has no password, its hashed password is used. */
    public static Operation changePassword(AuthUserChangePasswordRequest request) {
        Function<String, Operation> change = hash -> new UserCommands.ChangePassword(
                request.toBuilder().clearPassword().setHashedPassword(hash).build());
        return request.getPassword().isEmpty()
                ? change.apply(request.getHashedPassword())
                : new HashPassword(request, request.getPassword(), change);
    }

    @Override
    public Policy policy() {
        return delegate().policy().with(Consistency.REPLICATED);
    }

    @Override
    public Operation delegate() {
        return withHash.apply("");
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        EtcdError.PASSWORD_TOO_LONG.throwIf(Utf8.encodedLength(password) > MAX_PASSWORD_BYTES);
        return call.processor().settings().passwords().hash(password, call).thenCompose(hash -> {
            var encoded = Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII));
            return call.execute(withHash.apply(encoded), Message.class);
        });
    }
}
