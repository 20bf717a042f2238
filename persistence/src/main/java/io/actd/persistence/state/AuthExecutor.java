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

/** Executes the commands for users, roles and authentication (spec auth.md). Writer thread only. */
final class AuthExecutor {
    private static final Comparator<ByteString> BYTES = ByteString.unsignedLexicographicalComparator();
    private static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);

    private final AuthTable table;
    private final SimpleTokens tokens;
    private final ConsistentIndex consistentIndex;
    private final MvccStore store;
    private final ResponseHeaders headers;

    AuthExecutor(
            AuthTable table,
            SimpleTokens tokens,
            ConsistentIndex consistentIndex,
            MvccStore store,
            ResponseHeaders headers) {
        this.table = table;
        this.tokens = tokens;
        this.consistentIndex = consistentIndex;
        this.store = store;
        this.headers = headers;
    }

    /** Returns null if this is not an auth command. */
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

    /**
     * The password was verified before the command was proposed, at the auth revision in the header (0 in etcd's logs).
     */
    private CommandResult login(InternalAuthenticateRequest request, RequestHeader header) {
        var auth = table.current();
        if (!auth.enabled()) return CommandResult.failure(EtcdError.AUTH_NOT_ENABLED);
        if (header.getAuthRevision() != 0 && header.getAuthRevision() != auth.revision()) {
            return CommandResult.failure(EtcdError.AUTH_OLD_REVISION);
        }
        var user = auth.user(request.getName());
        if (user == null || user.getOptions().getNoPassword()) return CommandResult.failure(EtcdError.AUTH_FAILED);
        var token = request.getSimpleToken() + "." + Long.toUnsignedString(consistentIndex.index() + 1);
        tokens.add(token, user.getName());
        return CommandResult.success(AuthenticateResponse.newBuilder()
                .setHeader(header())
                .setToken(token)
                .build());
    }

    private CommandResult enable() {
        var auth = table.current();
        if (!auth.enabled()) {
            var root = auth.user(AuthState.ROOT);
            if (root == null) return CommandResult.failure(EtcdError.ROOT_USER_MISSING);
            if (!AuthState.isRoot(root)) return CommandResult.failure(EtcdError.ROOT_ROLE_MISSING);
            table.setEnabled(true);
        }
        return success(AuthEnableResponse.newBuilder().setHeader(header()));
    }

    private CommandResult disable() {
        if (table.current().enabled()) {
            table.setEnabled(false);
            tokens.clear();
        }
        return success(AuthDisableResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-6. */
    private CommandResult add(AuthUserAddRequest request) {
        if (request.getName().isEmpty()) return CommandResult.failure(EtcdError.USER_EMPTY);
        if (table.current().user(request.getName()) != null) return CommandResult.failure(EtcdError.USER_EXISTS);
        var user = User.newBuilder().setName(request.getNameBytes()).setOptions(request.getOptions());
        if (!request.getOptions().getNoPassword()) {
            var password = decodePassword(request.getHashedPassword());
            if (password == null) return CommandResult.failure(EtcdError.NO_PASSWORD_USER);
            user.setPassword(password);
        }
        table.put(user.build());
        return success(AuthUserAddResponse.newBuilder().setHeader(header()));
    }

    private CommandResult delete(AuthUserDeleteRequest request) {
        var name = request.getName();
        if (isProtectedRoot(name)) return CommandResult.failure(EtcdError.INVALID_AUTH_MANAGEMENT);
        if (table.current().user(name) == null) return CommandResult.failure(EtcdError.USER_NOT_FOUND);
        table.removeUser(name);
        tokens.removeAllOf(name);
        return success(AuthUserDeleteResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-7. */
    private CommandResult changePassword(AuthUserChangePasswordRequest request) {
        var user = table.current().user(request.getName());
        if (user == null) return CommandResult.failure(EtcdError.USER_NOT_FOUND);
        var changed = user.toBuilder();
        if (!user.getOptions().getNoPassword()) {
            var password = decodePassword(request.getHashedPassword());
            if (password == null) return CommandResult.failure(EtcdError.NO_PASSWORD_USER);
            changed.setPassword(password);
        }
        table.put(changed.build());
        tokens.removeAllOf(request.getName());
        return success(AuthUserChangePasswordResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-9. */
    private CommandResult grant(AuthUserGrantRoleRequest request) {
        var auth = table.current();
        var user = auth.user(request.getUser());
        if (user == null) return CommandResult.failure(EtcdError.USER_NOT_FOUND);
        var name = request.getRole();
        if (!name.equals(AuthState.ROOT) && auth.role(name) == null)
            return CommandResult.failure(EtcdError.ROLE_NOT_FOUND);
        if (!user.getRolesList().contains(name)) {
            var roles = new ArrayList<>(user.getRolesList());
            roles.add(name);
            roles.sort(null);
            table.put(user.toBuilder().clearRoles().addAllRoles(roles).build());
        }
        return success(AuthUserGrantRoleResponse.newBuilder().setHeader(header()));
    }

    private CommandResult revoke(AuthUserRevokeRoleRequest request) {
        if (isProtectedRoot(request.getName()) && isProtectedRoot(request.getRole())) {
            return CommandResult.failure(EtcdError.INVALID_AUTH_MANAGEMENT);
        }
        var user = table.current().user(request.getName());
        if (user == null) return CommandResult.failure(EtcdError.USER_NOT_FOUND);
        if (!user.getRolesList().contains(request.getRole())) return CommandResult.failure(EtcdError.ROLE_NOT_GRANTED);
        table.put(without(user, request.getRole()));
        return success(AuthUserRevokeRoleResponse.newBuilder().setHeader(header()));
    }

    private CommandResult add(AuthRoleAddRequest request) {
        if (request.getName().isEmpty()) return CommandResult.failure(EtcdError.ROLE_EMPTY);
        if (table.current().role(request.getName()) != null) return CommandResult.failure(EtcdError.ROLE_EXISTS);
        table.put(Role.newBuilder().setName(request.getNameBytes()).build());
        return success(AuthRoleAddResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-11. */
    private CommandResult delete(AuthRoleDeleteRequest request) {
        var name = request.getRole();
        if (isProtectedRoot(name)) return CommandResult.failure(EtcdError.INVALID_AUTH_MANAGEMENT);
        var auth = table.current();
        if (auth.role(name) == null) return CommandResult.failure(EtcdError.ROLE_NOT_FOUND);
        var changed = auth.users()
                .filter(user -> user.getRolesList().contains(name))
                .map(user -> without(user, name))
                .toList();
        table.removeRole(name, changed);
        return success(AuthRoleDeleteResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-13. */
    private CommandResult grant(AuthRoleGrantPermissionRequest request) {
        if (!request.hasPerm()) return CommandResult.failure(EtcdError.PERMISSION_NOT_GIVEN);
        var granted = request.getPerm();
        if (!isRange(granted)) return CommandResult.failure(EtcdError.INVALID_AUTH_MANAGEMENT);
        var role = table.current().role(request.getName());
        if (role == null) return CommandResult.failure(EtcdError.ROLE_NOT_FOUND);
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
        return success(AuthRoleGrantPermissionResponse.newBuilder().setHeader(header()));
    }

    /** Spec A-14. */
    private CommandResult revoke(AuthRoleRevokePermissionRequest request) {
        var role = table.current().role(request.getRole());
        if (role == null) return CommandResult.failure(EtcdError.ROLE_NOT_FOUND);
        int at = find(role, request.getKey(), request.getRangeEnd());
        if (at < 0) return CommandResult.failure(EtcdError.PERMISSION_NOT_GRANTED);
        table.put(role.toBuilder().removeKeyPermission(at).build());
        return success(AuthRoleRevokePermissionResponse.newBuilder().setHeader(header()));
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
                && (end.isEmpty() || end.equals(OPEN_END) || BYTES.compare(permission.getKey(), end) < 0);
    }

    /** Returns whether this is the root user or role while auth is enabled, when it is needed to manage users. */
    private boolean isProtectedRoot(String name) {
        return table.current().enabled() && name.equals(AuthState.ROOT);
    }

    private static User without(User user, String role) {
        var rest = new ArrayList<>(user.getRolesList());
        rest.remove(role);
        return user.toBuilder().clearRoles().addAllRoles(rest).build();
    }

    /** Decodes a bcrypt hash; returns null if the text is not Base64. */
    private static @Nullable ByteString decodePassword(String hashed) {
        try {
            return ByteString.copyFrom(Base64.getDecoder().decode(hashed));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private ResponseHeader header() {
        return headers.at(store.revision());
    }

    private static CommandResult success(Message.Builder response) {
        return CommandResult.success(response.build());
    }
}
