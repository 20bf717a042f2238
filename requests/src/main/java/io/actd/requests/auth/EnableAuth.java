package io.actd.requests.auth;

import com.google.protobuf.Message;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.auth.AuthCommand;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletionStage;

/**
 * Enables authentication, unless root could not log in afterwards. A root with the option {@code no_password} is meant
 * to have no password, and is accepted.
 */
public record EnableAuth(AuthEnableRequest request) implements Procedure, Operation.Delegating {
    @Override
    public Policy policy() {
        return delegate().policy().with(Consistency.REPLICATED);
    }

    @Override
    public Operation delegate() {
        return new AuthCommand.Enable(request);
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        var auth = call.member().state().auth();
        var root = auth.user(AuthState.ROOT);
        if (auth.enabled() || root == null || root.getOptions().getNoPassword()) {
            return call.execute(delegate(), Message.class);
        }
        return RootLockout.check(root.getPassword().toStringUtf8(), call)
                .thenCompose(checked -> call.execute(delegate(), Message.class));
    }
}
