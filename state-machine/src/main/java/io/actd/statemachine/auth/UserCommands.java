package io.actd.statemachine.auth;

import static io.actd.statemachine.auth.AuthTable.change;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserAddResponse;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserChangePasswordResponse;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserDeleteResponse;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserGrantRoleResponse;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.api.AuthUserRevokeRoleResponse;
import io.actd.protocol.auth.User;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.ArrayList;
import java.util.Base64;
import java.util.TreeSet;

/** The commands for users. They carry only the hash of a password. */
public final class UserCommands {
    private static final int BCRYPT_BASE64_LENGTH = 80;

    private UserCommands() {}

    /** Creates a user without roles (spec A-6). */
    public record Add(AuthUserAddRequest request) implements AuthCommand {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            EtcdError.USER_EMPTY.throwIf(request.getName().isEmpty());
            EtcdError.USER_EXISTS.throwIf(AuthState.of(state).user(request.getName()) != null);
            var user = withPassword(
                    User.newBuilder().setName(request.getNameBytes()).setOptions(request.getOptions()),
                    request.getHashedPassword());
            return change(state, AuthUserAddResponse.newBuilder()::setHeader, table -> table.put(user));
        }
    }

    /** Deletes a user and its simple tokens. */
    public record Delete(AuthUserDeleteRequest request) implements AuthCommand.NonGrowing {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var name = request.getName();
            EtcdError.INVALID_AUTH_MANAGEMENT.throwIf(AuthState.of(state).isProtected(name));
            AuthState.of(state).requireUser(name);
            return change(state, AuthUserDeleteResponse.newBuilder()::setHeader, table -> table.removeUser(name));
        }
    }

    /** Replaces the password of a user (spec A-7). */
    public record ChangePassword(AuthUserChangePasswordRequest request) implements AuthCommand {
        /** A bcrypt hash replaces one of the same length, but clients may also send a hash of their own. */
        @Override
        public Cost cost(State state) {
            boolean grows = request.getHashedPassword().length() > BCRYPT_BASE64_LENGTH;
            return Cost.ofAuth(grows ? AuthState.heapBytes(request, 1) : 0);
        }

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var user = withPassword(
                    AuthState.of(state).requireUser(request.getName()).toBuilder(), request.getHashedPassword());
            return change(state, AuthUserChangePasswordResponse.newBuilder()::setHeader, table -> {
                // In this order, so that no reader finds an old token together with the new password.
                table.tokens().removeAllOf(request.getName());
                table.put(user);
            });
        }
    }

    /** Gives a user a role (spec A-9). It creates the role of a right if no role has that name. */
    public record GrantRole(AuthUserGrantRoleRequest request) implements AuthCommand {
        @Override
        public Feature feature() {
            return RightRoles.featureFor(request.getRole());
        }

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var user = AuthState.of(state).requireUser(request.getUser());
            var withRight = RightRoles.create(request.getRole(), state);
            if (withRight != null) {
                // An imported user may name a role that does not exist, and must not get the right by that.
                var users = new ArrayList<>(AuthState.of(state).usersAfterRevoking(request.getRole()));
                users.add(with(user, request.getRole()));
                return change(
                        state,
                        AuthUserGrantRoleResponse.newBuilder()::setHeader,
                        table -> table.addRole(withRight, users));
            }
            if (!request.getRole().equals(AuthState.ROOT)) AuthState.of(state).requireRole(request.getRole());
            return change(state, AuthUserGrantRoleResponse.newBuilder()::setHeader, table -> {
                if (!user.getRolesList().contains(request.getRole())) table.put(with(user, request.getRole()));
            });
        }
    }

    /** Takes a role from a user. */
    public record RevokeRole(AuthUserRevokeRoleRequest request) implements AuthCommand.NonGrowing {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var auth = AuthState.of(state);
            var role = request.getRole();
            EtcdError.INVALID_AUTH_MANAGEMENT.throwIf(auth.isProtected(request.getName()) && auth.isProtected(role));
            var user = auth.requireUser(request.getName());
            EtcdError.ROLE_NOT_GRANTED.throwIf(!user.getRolesList().contains(role));
            return change(
                    state, AuthUserRevokeRoleResponse.newBuilder()::setHeader, table -> table.put(without(user, role)));
        }
    }

    private static User with(User user, String role) {
        var roles = new TreeSet<>(user.getRolesList());
        roles.add(role);
        return user.toBuilder().clearRoles().addAllRoles(roles).build();
    }

    static User without(User user, String role) {
        var rest = new ArrayList<>(user.getRolesList());
        rest.remove(role);
        return user.toBuilder().clearRoles().addAllRoles(rest).build();
    }

    private static User withPassword(User.Builder user, String base64Hash) {
        try {
            if (!user.getOptions().getNoPassword()) {
                user.setPassword(ByteString.copyFrom(Base64.getDecoder().decode(base64Hash)));
            }
            return user.build();
        } catch (IllegalArgumentException notBase64) {
            throw new RequestException(EtcdError.NO_PASSWORD_USER);
        }
    }
}
