package io.actd.extensions.doctor;

import com.google.protobuf.Message;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.extension.StatusAuthenticateRequest;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.requests.auth.Tokens;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletionStage;

/**
 * Exchanges a password for a token without a quorum. The password is compared with this member's applied state, which
 * may be out of date. So the token is known only here, and gives access only to the status of the cluster.
 */
public record StatusAuthenticate(StatusAuthenticateRequest request) implements Procedure, Operation.Simple {
    @Override
    public Policy policy() {
        return Policy.read(
                Priority.ADMIN, Kind.LOGIN, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL_WITHOUT_QUORUM);
    }

    /** Requires no permission, so that anybody may try, even with an expired token. */
    @Override
    public void authorize(Permissions caller, State state) {}

    @Override
    public CompletionStage<Message> execute(Call call) {
        return Tokens.issueForStatus(request.getName(), request.getPassword(), call)
                .thenApply(token -> AuthenticateResponse.newBuilder()
                        .setHeader(call.state().header())
                        .setToken(token)
                        .build());
    }
}
