package io.actd.extensions.doctor;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.extension.StatusAuthenticateRequest;
import io.actd.requests.Call;
import io.actd.requests.TokenProvider;
import io.actd.requests.auth.Login;
import io.actd.statemachine.auth.SimpleTokens;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * Exchanges a password for a token without a quorum. The password is compared with this member's applied state, which
 * may be out of date. So the token is known only here, and gives access only to the status of the cluster.
 */
public record StatusAuthenticate(StatusAuthenticateRequest request) implements Login {
    @Override
    public Policy policy() {
        return Policy.read(
                Priority.ADMIN, Kind.LOGIN, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL_WITHOUT_QUORUM);
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        var settings = call.processor().settings();
        var state = call.member().state();
        var checked = state.auth();
        return Login.checkPassword(request.getName(), request.getPassword(), checked, call)
                .thenApply(matches -> {
                    // Where the operator has disabled logins with a password, they stay disabled.
                    var provider = settings.auth().tokens();
                    EtcdError.AUTH_FAILED.throwIf(provider instanceof TokenProvider.None);
                    EtcdError.VERIFY_ONLY_KEY.throwIf(provider instanceof TokenProvider.Jwt jwt && !jwt.canIssue());
                    var token = TokenProvider.STATUS_PREFIX
                            + call.processor().passwords().newToken();
                    var user = request.getName();
                    // All tokens of a user share the name in its record, as the size of the table assumes.
                    SimpleTokens.of(state.current())
                            .add(
                                    token,
                                    Objects.requireNonNull(checked.user(user)).getName());
                    // A later change of the password revokes the token. An earlier one must not be missed.
                    EtcdError.AUTH_FAILED.throwIf(
                            !Objects.equals(checked.user(user), state.auth().user(user)));
                    return AuthenticateResponse.newBuilder()
                            .setHeader(call.state().header())
                            .setToken(token)
                            .build();
                });
    }
}
