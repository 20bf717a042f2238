package io.actd.requests.auth;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.InternalAuthenticateRequest;
import io.actd.requests.Call;
import io.actd.requests.JwtClaims;
import io.actd.requests.RpcException;
import io.actd.requests.TokenProvider;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.auth.TokenAdd;
import io.actd.statemachine.operation.AuthInfo;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Exchanges a password for a token (spec A-22).
 *
 * @param attempt from 1; the login starts again if users or roles change while the password is checked
 */
public record Authenticate(AuthenticateRequest request, int attempt) implements Login {
    private static final int MAX_ATTEMPTS = 5;

    /** Creates the first attempt. */
    public Authenticate(AuthenticateRequest request) {
        this(request, 1);
    }

    @Override
    public Policy policy() {
        return Policy.write(Priority.ADMIN, Kind.LOGIN, Feature.ETCD, BlockedBy.NONE, Idempotence.NONE)
                .with(Consistency.LINEARIZABLE);
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        var auth = call.member().state().auth();
        var config = call.processor().settings().auth();
        return Login.checkPassword(request.getName(), request.getPassword(), auth, call)
                .thenCompose(checked -> switch (config.tokens()) {
                    case TokenProvider.Simple simple ->
                        replicate(call.processor().passwords().newToken(), auth, call);
                    case TokenProvider.Jwt jwt -> sign(jwt, auth, call);
                    case TokenProvider.None none -> throw new RequestException(EtcdError.AUTH_FAILED);
                });
    }

    /**
     * Proposes a new simple token, and repeats the login if a user or role has changed meanwhile. A simple token goes
     * through the log, because all members must know it.
     */
    private CompletionStage<Message> replicate(String token, AuthState checked, Call call) {
        var login = InternalAuthenticateRequest.newBuilder()
                .setName(request.getName())
                .setSimpleToken(token);
        return call.executeAs(AuthInfo.ANONYMOUS, new TokenAdd(login.build(), checked.revision()), Message.class)
                .exceptionallyCompose(failure -> {
                    var error = RpcException.of(failure);
                    boolean changed = error.is(EtcdError.AUTH_OLD_REVISION);
                    return changed && attempt < MAX_ATTEMPTS ? again(call) : CompletableFuture.failedFuture(error);
                });
    }

    private CompletionStage<Message> sign(TokenProvider.Jwt jwt, AuthState checked, Call call) {
        if (call.member().state().auth().revision() != checked.revision() && attempt < MAX_ATTEMPTS) return again(call);
        EtcdError.VERIFY_ONLY_KEY.throwIf(!jwt.canIssue());
        var name = request.getName();
        var token = jwt.issue(new JwtClaims(new AuthInfo(name, checked.revision()), checked.digest(name)));
        return CompletableFuture.completedFuture(AuthenticateResponse.newBuilder()
                .setHeader(call.state().header())
                .setToken(token)
                .build());
    }

    private CompletionStage<Message> again(Call call) {
        return call.execute(new Authenticate(request, attempt + 1), Message.class);
    }
}
