package io.actd.extensions.logout;

import com.google.protobuf.Message;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.LogoutRequest;
import io.actd.protocol.extension.LogoutResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.requests.auth.Tokens;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletionStage;

/**
 * Makes all members reject a token. A token that is invalid already changes nothing, so that a stranger cannot fill the
 * log.
 */
public record Logout(LogoutRequest request) implements Procedure, Operation.Simple {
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
        return Tokens.revoke(request.getToken(), call).thenApply(done -> LogoutResponse.newBuilder()
                .setHeader(call.state().header())
                .build());
    }
}
