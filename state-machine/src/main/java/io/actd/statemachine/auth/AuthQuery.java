package io.actd.statemachine.auth;

import com.google.protobuf.ByteString;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthRoleGetResponse;
import io.actd.protocol.api.AuthRoleListRequest;
import io.actd.protocol.api.AuthRoleListResponse;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthStatusResponse;
import io.actd.protocol.api.AuthUserGetRequest;
import io.actd.protocol.api.AuthUserGetResponse;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.AuthUserListResponse;
import io.actd.protocol.auth.Permission;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import java.util.List;

/** A read of users or roles. Its response is bounded by the memory budget for them. */
public interface AuthQuery extends Query, Operation.ForRoot {
    @Override
    default Policy policy() {
        return Policy.read(Priority.ADMIN, Kind.AUTH, Feature.ETCD, Consistency.REPLICATED, ServedBy.VOTERS);
    }

    /** There may be hundreds of thousands of users, roles or permissions to list. */
    @Override
    default Cost cost(State state) {
        return Cost.LOOKUP.with(Work.REPORT);
    }

    /** Tells anybody whether authentication is enabled. */
    record Status(AuthStatusRequest request) implements AuthQuery {
        @Override
        public Policy policy() {
            return AuthQuery.super.policy().with(Kind.LOGIN);
        }

        @Override
        public Cost cost(State state) {
            return Cost.LOOKUP;
        }

        @Override
        public void authorize(Permissions caller, State state) {
            caller.identity(); // an invalid token still fails (spec A-19)
        }

        @Override
        public Result read(State state, Permissions caller) {
            var auth = AuthState.of(state);
            return Result.of(AuthStatusResponse.newBuilder()
                    .setHeader(state.header())
                    .setEnabled(auth.enabled())
                    .setAuthRevision(auth.revision()));
        }
    }

    /** Lists the roles of a user. Only root may ask for other users. */
    record UserGet(AuthUserGetRequest request) implements AuthQuery {

        @Override
        public void authorize(Permissions caller, State state) {
            if (!caller.identity().user().equals(request.getName())) caller.requireRoot();
        }

        @Override
        public Result read(State state, Permissions caller) {
            var auth = AuthState.of(state);
            var identity = caller.identity();
            var own = identity.user().equals(request.getName()) ? identity.externalRoles() : null;
            var roles = own != null ? own : auth.requireUser(request.getName()).getRolesList();
            return Result.of(
                    AuthUserGetResponse.newBuilder().setHeader(state.header()).addAllRoles(roles));
        }
    }

    /** Lists the names of all users. */
    record UserList(AuthUserListRequest request) implements AuthQuery {

        @Override
        public Result read(State state, Permissions caller) {
            return Result.of(AuthUserListResponse.newBuilder()
                    .setHeader(state.header())
                    .addAllUsers(AuthState.of(state).userNames()));
        }
    }

    /** Lists the permissions and the right of a role. Only root may ask for a role that it does not have. */
    record RoleGet(AuthRoleGetRequest request) implements AuthQuery {
        /** The permission of the {@code root} role, regardless of what it was granted (spec A-12). */
        private static final Permission EVERYTHING = Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setRangeEnd(ByteString.copyFrom(new byte[1]))
                .build();

        @Override
        public void authorize(Permissions caller, State state) {
            var user = AuthState.of(state).user(caller.identity());
            if (user == null || !user.getRolesList().contains(request.getRole())) caller.requireRoot();
        }

        @Override
        public Result read(State state, Permissions caller) {
            var role = AuthState.of(state).requireRole(request.getRole());
            var granted = role.getKeyPermissionList();
            return Result.of(AuthRoleGetResponse.newBuilder()
                    .setHeader(state.header())
                    .setRight(role.getRight())
                    .addAllPerm(request.getRole().equals(AuthState.ROOT) ? List.of(EVERYTHING) : granted));
        }
    }

    /** Lists the names of all roles. A standby tests its credentials with it, before it downloads a snapshot. */
    record RoleList(AuthRoleListRequest request) implements AuthQuery {
        @Override
        public void authorize(Permissions caller, State state) {
            caller.requireAnyOf(Right.STANDBY);
        }

        @Override
        public Result read(State state, Permissions caller) {
            return Result.of(AuthRoleListResponse.newBuilder()
                    .setHeader(state.header())
                    .addAllRoles(AuthState.of(state).roleNames()));
        }
    }
}
