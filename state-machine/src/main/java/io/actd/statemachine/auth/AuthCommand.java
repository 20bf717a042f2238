package io.actd.statemachine.auth;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthDisableResponse;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthEnableResponse;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;

/**
 * A change to users, roles or the switch for authentication. All need root, and as in etcd, are validated only after
 * that check.
 */
public interface AuthCommand extends Command, Operation.ForRoot {
    @Override
    default Policy policy() {
        return Policy.write(Priority.ADMIN, Kind.AUTH, feature(), BlockedBy.NONE, Idempotence.IDEMPOTENT);
    }

    /** Returns what all members must support before the command is proposed. */
    default Feature feature() {
        return Feature.ETCD;
    }

    /** Assumes that the command adds a user, a role, a granted role or a permission. */
    @Override
    default Cost cost(State state) {
        return Cost.ofAuth(AuthState.heapBytes(request(), 1));
    }

    /** A command that adds nothing, and is therefore accepted when memory is full. */
    interface NonGrowing extends AuthCommand {
        @Override
        default Cost cost(State state) {
            return Cost.LOOKUP;
        }
    }

    /** Enables authentication, once a root user can manage it. */
    record Enable(AuthEnableRequest request) implements NonGrowing {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var root = AuthState.of(state).user(AuthState.ROOT);
            if (root == null) throw new RequestException(EtcdError.ROOT_USER_MISSING);
            EtcdError.ROOT_ROLE_MISSING.throwIf(!AuthState.isRoot(root));
            return AuthTable.change(state, AuthEnableResponse.newBuilder()::setHeader, table -> table.setEnabled(true));
        }
    }

    /** Disables authentication, and invalidates all simple tokens. */
    record Disable(AuthDisableRequest request) implements NonGrowing {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            return AuthTable.change(
                    state, AuthDisableResponse.newBuilder()::setHeader, table -> table.setEnabled(false));
        }
    }
}
