package io.actd.extensions.logout;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.TokenRevokeRequest;
import io.actd.protocol.extension.LogoutRequest;
import io.actd.protocol.extension.LogoutResponse;
import io.actd.requests.Call;
import io.actd.requests.Caller;
import io.actd.requests.ExternalTokens;
import io.actd.requests.Procedure;
import io.actd.requests.TokenProvider;
import io.actd.statemachine.auth.RevokedTokens;
import io.actd.statemachine.auth.SimpleTokens;
import io.actd.statemachine.auth.TokenRevoke;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.SimpleOperation;
import io.actd.statemachine.operation.State;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Makes all members reject a token. A token that is invalid already changes nothing, so that a stranger cannot fill the
 * log.
 */
public record Logout(LogoutRequest request) implements Procedure, SimpleOperation {
    /** Is linearizable, because another member may just have issued the token. */
    @Override
    public Policy policy() {
        return Policy.write(Priority.ADMIN, Kind.LOGIN, Feature.LOGOUT, BlockedBy.NONE, Idempotence.IDEMPOTENT)
                .with(Consistency.LINEARIZABLE);
    }

    /** Requires no permission, because whoever knows a token can act as its user. */
    @Override
    public void authorize(Permissions caller, State state) {}

    /** Keeps the check of a signature off the event loop. */
    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public CompletionStage<? extends Message> execute(Call call) {
        var token = Objects.requireNonNull(new Caller.Credentials.Presented(request.getToken()).token);
        var own = revocation(token, call);
        var external = call.processor().externalTokens();
        var revoked = own != null || external == null
                ? revoke(own, call)
                : external.verify(token, call.executor(Work.VERIFY))
                        .thenCompose(verdict -> revoke(revocation(verdict, call), call));
        return revoked.thenApply(done ->
                LogoutResponse.newBuilder().setHeader(call.state().header()).build());
    }

    private static CompletionStage<Message> revoke(@Nullable TokenRevokeRequest revocation, Call call) {
        return revocation == null
                ? CompletableFuture.completedFuture(LogoutResponse.getDefaultInstance())
                : call.executeAs(AuthInfo.ANONYMOUS, new TokenRevoke(revocation), Message.class);
    }

    /** Fails if the member cannot judge the token, because other members may go on accepting it. */
    private static @Nullable TokenRevokeRequest revocation(ExternalTokens.Verdict verdict, Call call) {
        EtcdError.ISSUER_UNAVAILABLE.throwIf(verdict.equals(new ExternalTokens.Rejected(EtcdError.ISSUER_UNAVAILABLE)));
        if (!(verdict instanceof ExternalTokens.Accepted token)
                || RevokedTokens.of(call.state()).containsId(token.revocationId())) return null;
        return TokenRevokeRequest.newBuilder()
                .setJwtId(token.revocationId())
                .setExpiresUnixMillis(token.expiresAtMillis())
                .setNowUnixMillis(call.state().clock().epochMillis())
                .build();
    }

    private static @Nullable TokenRevokeRequest revocation(String token, Call call) {
        var revocation = TokenRevokeRequest.newBuilder();
        if (SimpleTokens.of(call.state()).contains(token)) {
            return revocation.setSimpleToken(token).build();
        }
        if (!(call.processor().settings().auth().tokens() instanceof TokenProvider.Jwt jwt)) return null;
        var verified = jwt.verify(token);
        var claims = verified.claims();
        if (claims == null
                || RevokedTokens.of(call.state()).contains(claims.login().user(), token)) return null;
        return revocation
                .setJwtId(RevokedTokens.id(claims.login().user(), token))
                .setExpiresUnixMillis(verified.expiresAtMillis())
                .setNowUnixMillis(call.state().clock().epochMillis())
                .build();
    }
}
