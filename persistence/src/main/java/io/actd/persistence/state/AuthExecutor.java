package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthDisableResponse;
import io.actd.protocol.api.AuthEnableResponse;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleAddResponse;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleDeleteResponse;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionResponse;
import io.actd.protocol.api.AuthRoleRevokePermissionRequest;
import io.actd.protocol.api.AuthRoleRevokePermissionResponse;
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
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.InternalAuthenticateRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** Executes commands about users, roles and logins (spec auth.md). Writer thread. */
final class AuthExecutor {
    private static final Comparator<ByteString> BYTES = ByteString.unsignedLexicographicalComparator();
    private static final ByteString OPEN = ByteString.copyFrom(new byte[1]);

    private final AuthTable table;
    private final SimpleTokens tokens;
    private final ConsistentIndex mark;
    private final MvccStore store;
    private final ResponseHeaders headers;

    AuthExecutor(AuthTable table, SimpleTokens tokens, ConsistentIndex mark, MvccStore store, ResponseHeaders headers) {
        this.table = table;
        this.tokens = tokens;
        this.mark = mark;
        this.store = store;
        this.headers = headers;
    }

    /** Null if the command is about something else. */
    @Nullable
    CommandResult execute(InternalRaftRequest command) {
        if (command.hasAuthenticate()) return login(command.getAuthenticate(), command.getHeader());
        if (command.hasAuthEnable()) return enable();
        if (command.hasAuthDisable()) return disable();
        if (command.hasAuthUserAdd()) return add(command.getAuthUserAdd());
        if (command.hasAuthUserDelete()) return delete(command.getAuthUserDelete());
        if (command.hasAuthUserChangePassword()) return changePassword(command.getAuthUserChangePassword());
        if (command.hasAuthUserGrantRole()) return grant(command.getAuthUserGrantRole());
        if (command.hasAuthUserRevokeRole()) return revoke(command.getAuthUserRevokeRole());
        if (command.hasAuthRoleAdd()) return add(command.getAuthRoleAdd());
        if (command.hasAuthRoleDelete()) return delete(command.getAuthRoleDelete());
        if (command.hasAuthRoleGrantPermission()) return grant(command.getAuthRoleGrantPermission());
        if (command.hasAuthRoleRevokePermission()) return revoke(command.getAuthRoleRevokePermission());
        return null;
    }

    /** The password was checked before the command was proposed, at the auth revision in the header (0 in logs of etcd). */
    private CommandResult login(InternalAuthenticateRequest request, RequestHeader header) {
        var now = table.now();
        if (!now.enabled()) return CommandResult.refused(EtcdError.AUTH_NOT_ENABLED);
        if (header.getAuthRevision() != 0 && header.getAuthRevision() != now.revision()) {
            return CommandResult.refused(EtcdError.AUTH_OLD_REVISION);
        }
        var user = now.user(request.getName());
        if (user == null || user.getOptions().getNoPassword()) return CommandResult.refused(EtcdError.AUTH_FAILED);
        var token = request.getSimpleToken() + "." + Long.toUnsignedString(mark.index() + 1);
        tokens.add(token, user.getName());
        return CommandResult.answered(AuthenticateResponse.newBuilder()
                .setHeader(header())
                .setToken(token)
                .build());
    }

    private CommandResult enable() {
        var now = table.now();
        if (!now.enabled()) {
            var root = now.user(AuthState.ROOT);
            if (root == null) return CommandResult.refused(EtcdError.ROOT_USER_MISSING);
            if (!AuthState.isRoot(root)) return CommandResult.refused(EtcdError.ROOT_ROLE_MISSING);
            table.switchTo(true);
        }
        return done(AuthEnableResponse.newBuilder().setHeader(header()));
    }

    private CommandResult disable() {
        if (table.now().enabled()) {
            table.switchTo(false);
            tokens.clear();
        }
        return done(AuthDisableResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-6. */
    private CommandResult add(AuthUserAddRequest request) {
        if (request.getName().isEmpty()) return CommandResult.refused(EtcdError.USER_EMPTY);
        if (table.now().user(request.getName()) != null) return CommandResult.refused(EtcdError.USER_EXISTS);
        var user = User.newBuilder().setName(request.getNameBytes()).setOptions(request.getOptions());
        if (!request.getOptions().getNoPassword()) {
            var password = decoded(request.getHashedPassword());
            if (password == null) return CommandResult.refused(EtcdError.NO_PASSWORD_USER);
            user.setPassword(password);
        }
        table.put(user.build());
        return done(AuthUserAddResponse.newBuilder().setHeader(header()));
    }

    private CommandResult delete(AuthUserDeleteRequest request) {
        var name = request.getName();
        if (isNeeded(name)) return CommandResult.refused(EtcdError.INVALID_AUTH_MANAGEMENT);
        if (table.now().user(name) == null) return CommandResult.refused(EtcdError.USER_NOT_FOUND);
        table.removeUser(name);
        tokens.removeAllOf(name);
        return done(AuthUserDeleteResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-7. */
    private CommandResult changePassword(AuthUserChangePasswordRequest request) {
        var user = table.now().user(request.getName());
        if (user == null) return CommandResult.refused(EtcdError.USER_NOT_FOUND);
        var changed = user.toBuilder();
        if (!user.getOptions().getNoPassword()) {
            var password = decoded(request.getHashedPassword());
            if (password == null) return CommandResult.refused(EtcdError.NO_PASSWORD_USER);
            changed.setPassword(password);
        }
        table.put(changed.build());
        tokens.removeAllOf(request.getName());
        return done(AuthUserChangePasswordResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-9. */
    private CommandResult grant(AuthUserGrantRoleRequest request) {
        var now = table.now();
        var user = now.user(request.getUser());
        if (user == null) return CommandResult.refused(EtcdError.USER_NOT_FOUND);
        var name = request.getRole();
        if (!name.equals(AuthState.ROOT) && now.role(name) == null)
            return CommandResult.refused(EtcdError.ROLE_NOT_FOUND);
        if (!user.getRolesList().contains(name)) {
            var roles = new ArrayList<>(user.getRolesList());
            roles.add(name);
            roles.sort(null);
            table.put(user.toBuilder().clearRoles().addAllRoles(roles).build());
        }
        return done(AuthUserGrantRoleResponse.newBuilder().setHeader(header()));
    }

    private CommandResult revoke(AuthUserRevokeRoleRequest request) {
        if (isNeeded(request.getName()) && isNeeded(request.getRole())) {
            return CommandResult.refused(EtcdError.INVALID_AUTH_MANAGEMENT);
        }
        var user = table.now().user(request.getName());
        if (user == null) return CommandResult.refused(EtcdError.USER_NOT_FOUND);
        if (!user.getRolesList().contains(request.getRole())) return CommandResult.refused(EtcdError.ROLE_NOT_GRANTED);
        table.put(without(user, request.getRole()));
        return done(AuthUserRevokeRoleResponse.newBuilder().setHeader(header()));
    }

    private CommandResult add(AuthRoleAddRequest request) {
        if (request.getName().isEmpty()) return CommandResult.refused(EtcdError.ROLE_EMPTY);
        if (table.now().role(request.getName()) != null) return CommandResult.refused(EtcdError.ROLE_EXISTS);
        table.put(Role.newBuilder().setName(request.getNameBytes()).build());
        return done(AuthRoleAddResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-11. */
    private CommandResult delete(AuthRoleDeleteRequest request) {
        var name = request.getRole();
        if (isNeeded(name)) return CommandResult.refused(EtcdError.INVALID_AUTH_MANAGEMENT);
        var now = table.now();
        if (now.role(name) == null) return CommandResult.refused(EtcdError.ROLE_NOT_FOUND);
        var changed = now.users()
                .filter(user -> user.getRolesList().contains(name))
                .map(user -> without(user, name))
                .toList();
        table.removeRole(name, changed);
        return done(AuthRoleDeleteResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-13. */
    private CommandResult grant(AuthRoleGrantPermissionRequest request) {
        if (!request.hasPerm()) return CommandResult.refused(EtcdError.PERMISSION_NOT_GIVEN);
        var granted = request.getPerm();
        if (!isRange(granted)) return CommandResult.refused(EtcdError.INVALID_AUTH_MANAGEMENT);
        var role = table.now().role(request.getName());
        if (role == null) return CommandResult.refused(EtcdError.ROLE_NOT_FOUND);
        var changed = role.toBuilder();
        int at = find(role, granted.getKey(), granted.getRangeEnd());
        if (at >= 0) {
            changed.setKeyPermission(at, granted);
        } else {
            int before = 0;
            var all = role.getKeyPermissionList();
            while (before < all.size() && BYTES.compare(all.get(before).getKey(), granted.getKey()) <= 0) before++;
            changed.addKeyPermission(before, granted);
        }
        table.put(changed.build());
        return done(AuthRoleGrantPermissionResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-14. */
    private CommandResult revoke(AuthRoleRevokePermissionRequest request) {
        var role = table.now().role(request.getRole());
        if (role == null) return CommandResult.refused(EtcdError.ROLE_NOT_FOUND);
        int at = find(role, request.getKey(), request.getRangeEnd());
        if (at < 0) return CommandResult.refused(EtcdError.PERMISSION_NOT_GRANTED);
        table.put(role.toBuilder().removeKeyPermission(at).build());
        return done(AuthRoleRevokePermissionResponse.newBuilder().setHeader(header()));
    }

    private static int find(Role role, ByteString key, ByteString rangeEnd) {
        for (int i = 0; i < role.getKeyPermissionCount(); i++) {
            var one = role.getKeyPermission(i);
            if (one.getKey().equals(key) && one.getRangeEnd().equals(rangeEnd)) return i;
        }
        return -1;
    }

    private static boolean isRange(Permission permission) {
        var end = permission.getRangeEnd();
        return !permission.getKey().isEmpty()
                && (end.isEmpty() || end.equals(OPEN) || BYTES.compare(permission.getKey(), end) < 0);
    }

    /** Whether the user or role is root, which must stay while auth is on, to manage users. */
    private boolean isNeeded(String name) {
        return table.now().enabled() && name.equals(AuthState.ROOT);
    }

    private static User without(User user, String role) {
        var rest = new ArrayList<>(user.getRolesList());
        rest.remove(role);
        return user.toBuilder().clearRoles().addAllRoles(rest).build();
    }

    /** The bcrypt hash of the password; null if the text is not Base64. */
    private static @Nullable ByteString decoded(String hashed) {
        try {
            return ByteString.copyFrom(Base64.getDecoder().decode(hashed));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private ResponseHeader header() {
        return headers.at(store.revision());
    }

    private static CommandResult done(Message.Builder response) {
        return CommandResult.answered(response.build());
    }
}
