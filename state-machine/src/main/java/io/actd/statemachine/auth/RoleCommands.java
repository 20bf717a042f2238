package io.actd.statemachine.auth;

import static io.actd.statemachine.auth.AuthTable.change;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleAddResponse;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleDeleteResponse;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionResponse;
import io.actd.protocol.api.AuthRoleRevokePermissionRequest;
import io.actd.protocol.api.AuthRoleRevokePermissionResponse;
import io.actd.protocol.auth.Role;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.Comparator;

/** The commands for roles and their permissions. */
public final class RoleCommands {
    private static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

    private RoleCommands() {}

    /** Creates a role without permissions, or the role of a right. */
    public record Add(AuthRoleAddRequest request) implements AuthCommand {
        @Override
        public Feature feature() {
            return RightRoles.featureFor(request.getName());
        }

        @Override
        public Effect evaluate(State state, Permissions caller) {
            EtcdError.ROLE_EMPTY.throwIf(request.getName().isEmpty());
            EtcdError.ROLE_EXISTS.throwIf(AuthState.of(state).role(request.getName()) != null);
            var withRight = RightRoles.create(request.getName(), state);
            if (withRight != null) {
                // An imported user may name a role that does not exist, and must not get the right by that.
                var users = AuthState.of(state).usersAfterRevoking(request.getName());
                return change(
                        state, AuthRoleAddResponse.newBuilder()::setHeader, table -> table.addRole(withRight, users));
            }
            var role = Role.newBuilder().setName(request.getNameBytes()).build();
            return change(state, AuthRoleAddResponse.newBuilder()::setHeader, table -> table.put(role));
        }
    }

    /** Deletes a role, and takes it from all users (spec A-11). */
    public record Delete(AuthRoleDeleteRequest request) implements AuthCommand {

        /** It visits every user. */
        @Override
        public Cost cost(State state) {
            return Cost.PAGE;
        }

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var auth = AuthState.of(state);
            var name = request.getRole();
            EtcdError.INVALID_AUTH_MANAGEMENT.throwIf(auth.isProtected(name));
            auth.requireRole(name);
            var users = auth.usersAfterRevoking(name);
            return change(
                    state, AuthRoleDeleteResponse.newBuilder()::setHeader, table -> table.removeRole(name, users));
        }
    }

    /** Gives a role a permission for a key range (spec A-13). */
    public record GrantPermission(AuthRoleGrantPermissionRequest request) implements AuthCommand {
        @Override
        public Effect evaluate(State state, Permissions caller) {
            EtcdError.PERMISSION_NOT_GIVEN.throwIf(!request.hasPerm());
            var granted = request.getPerm();
            var key = granted.getKey();
            EtcdError.INVALID_AUTH_MANAGEMENT.throwIf(
                    key.isEmpty() || !KeyRange.of(key, granted.getRangeEnd()).contains(key));
            var role = AuthState.of(state).requireRole(request.getName()).toBuilder();
            int at = indexOf(role, key, granted.getRangeEnd());
            int next =
                    Iterables.indexOf(role.getKeyPermissionList(), other -> KEY_ORDER.compare(other.getKey(), key) > 0);
            if (at >= 0) role.setKeyPermission(at, granted);
            else role.addKeyPermission(next < 0 ? role.getKeyPermissionCount() : next, granted);
            return change(
                    state, AuthRoleGrantPermissionResponse.newBuilder()::setHeader, table -> table.put(role.build()));
        }
    }

    /** Takes the permission for a key range from a role (spec A-14). */
    public record RevokePermission(AuthRoleRevokePermissionRequest request) implements AuthCommand.NonGrowing {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var role = AuthState.of(state).requireRole(request.getRole()).toBuilder();
            int at = indexOf(role, request.getKey(), request.getRangeEnd());
            EtcdError.PERMISSION_NOT_GRANTED.throwIf(at < 0);
            var changed = role.removeKeyPermission(at).build();
            return change(state, AuthRoleRevokePermissionResponse.newBuilder()::setHeader, table -> table.put(changed));
        }
    }

    private static int indexOf(Role.Builder role, ByteString key, ByteString rangeEnd) {
        return Iterables.indexOf(
                role.getKeyPermissionList(),
                one -> one.getKey().equals(key) && one.getRangeEnd().equals(rangeEnd));
    }
}
