package io.actd.requests.auth;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.TokenRevokeRequest;
import io.actd.requests.Call;
import io.actd.requests.Caller;
import io.actd.requests.ExternalTokens;
import io.actd.requests.TokenProvider;
import io.actd.statemachine.auth.RevokedTokens;
import io.actd.statemachine.auth.SimpleTokens;
import io.actd.statemachine.auth.TokenRevoke;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Operation;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Issues and revokes tokens for an extension, whichever {@link TokenProvider} the member has. */
@ExtensionApi
public final class Tokens {
    private Tokens() {}

    /**
     * Exchanges a password for a token that only this member knows, and that gives access only to the status of the
     * cluster. The password is compared with the applied state, so this needs no quorum. It fails like a login.
     */
    public static CompletionStage<String> issueForStatus(String user, String password, Call call) {
        var state = call.member().state();
        var checked = state.auth();
        return Login.checkPassword(user, password, checked, call).thenApply(matches -> {
            // Where the operator has disabled logins with a password, they stay disabled.
            var provider = call.processor().settings().auth().tokens();
            EtcdError.AUTH_FAILED.throwIf(provider instanceof TokenProvider.None);
            EtcdError.VERIFY_ONLY_KEY.throwIf(provider instanceof TokenProvider.Jwt jwt && !jwt.canIssue());
            var token =
                    TokenProvider.STATUS_PREFIX + call.processor().passwords().newToken();
            // All tokens of a user share the name in its record, as the size of the table assumes.
            SimpleTokens.of(state.current())
                    .add(token, Objects.requireNonNull(checked.user(user)).getName());
            // A later change of the password revokes the token. An earlier one must not be missed.
            EtcdError.AUTH_FAILED.throwIf(
                    !Objects.equals(checked.user(user), state.auth().user(user)));
            return token;
        });
    }

    /**
     * Makes all members reject a token. An invalid token changes nothing. It may check a signature, so it must not run
     * on an event loop. The stage fails with {@code ISSUER_UNAVAILABLE} if the member cannot judge the token.
     */
    public static CompletionStage<?> revoke(String presented, Call call) {
        var token = Objects.requireNonNull(new Caller.Credentials.Presented(presented).token);
        var own = revocation(token, call);
        var external = call.processor().externalTokens();
        return own != null || external == null
                ? propose(own, call)
                : external.verify(token, call.executor(Operation.Work.VERIFY))
                        .thenCompose(verdict -> propose(revocation(verdict, call), call));
    }

    private static CompletionStage<Message> propose(@Nullable TokenRevokeRequest revocation, Call call) {
        return revocation == null
                ? CompletableFuture.completedFuture(Empty.getDefaultInstance())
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
