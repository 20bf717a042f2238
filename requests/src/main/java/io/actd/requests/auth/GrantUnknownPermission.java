package io.actd.requests.auth;

import com.google.protobuf.Message;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.auth.Permission;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.auth.RoleCommands;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletionStage;

/** Grants a permission of an unknown type, and warns that it allows nothing (spec A-13). */
public record GrantUnknownPermission(AuthRoleGrantPermissionRequest request)
        implements Procedure, Operation.Delegating {
    /** Returns the operation for a RoleGrantPermission, which is the plain command if the type is known. */
    public static Operation of(AuthRoleGrantPermissionRequest request) {
        return request.getPerm().getPermType() == Permission.Type.UNRECOGNIZED
                ? new GrantUnknownPermission(request)
                : new RoleCommands.GrantPermission(request);
    }

    @Override
    public Policy policy() {
        return delegate().policy().with(Consistency.REPLICATED);
    }

    @Override
    public Operation delegate() {
        return new RoleCommands.GrantPermission(request);
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        AuthWarnings.warn(call, "granting a permission of an unknown type, which allows nothing");
        return call.execute(delegate(), Message.class);
    }
}
