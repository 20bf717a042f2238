package io.actd.client;

import static io.actd.client.ProtoConverter.bytes;

import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthRoleListRequest;
import io.actd.protocol.api.AuthRoleRevokePermissionRequest;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserGetRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.auth.UserAddOptions;
import java.util.List;

/**
 * The Auth service, from {@link Store#auth}. Calls block and fail like those of {@link Store}, for example with
 * {@code etcdserver: user name already exists}. With authentication enabled, they require the role {@code root}, except
 * that users may read their own roles and permissions.
 */
public final class AuthAdmin {
    /** What a permission allows. */
    public enum Access {
        /** Reads, conditions and watches. */
        READ,
        /** Puts and deletes. */
        WRITE,
        /** Both. */
        READWRITE
    }

    /**
     * A role's access to a key or a range.
     *
     * @param keys the full keys; the client's namespace is neither added nor removed
     */
    public record Permission(Keys keys, Access access) {}

    private final ActiveCalls calls;

    AuthAdmin(ActiveCalls calls) {
        this.calls = calls;
    }

    private static Permission permission(io.actd.protocol.auth.Permission permission) {
        var keys = new Keys(bytes(permission.getKey()), bytes(permission.getRangeEnd()));
        return new Permission(keys, Access.valueOf(permission.getPermType().name()));
    }

    private static io.actd.protocol.auth.Permission permission(Keys keys, Access access) {
        return io.actd.protocol.auth.Permission.newBuilder()
                .setKey(bytes(keys.from()))
                .setRangeEnd(bytes(keys.end()))
                .setPermType(io.actd.protocol.auth.Permission.Type.valueOf(access.name()))
                .build();
    }

    /** Whether authentication is enabled. */
    public boolean isEnabled() {
        return calls.read(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance())
                .getEnabled();
    }

    /** Enables authentication. The user {@code root} must exist and have the role {@code root}. */
    public void enable() {
        calls.write(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    /** Disables authentication. Users and roles are kept. */
    public void disable() {
        calls.write(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    }

    /** The names of all users. */
    public List<String> users() {
        return List.copyOf(calls.read(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                .getUsersList());
    }

    /** Adds a user who logs in with a password. */
    public void addUser(String user, String password) {
        var request = AuthUserAddRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
        calls.write(AuthGrpc.getUserAddMethod(), request);
    }

    /** Adds a user who can authenticate only with a client certificate that has this common name. */
    public void addUserWithoutPassword(String user) {
        var request = AuthUserAddRequest.newBuilder()
                .setName(user)
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build();
        calls.write(AuthGrpc.getUserAddMethod(), request);
    }

    /** Changes a user's password. */
    public void changePassword(String user, String password) {
        var request = AuthUserChangePasswordRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
        calls.write(AuthGrpc.getUserChangePasswordMethod(), request);
    }

    /** Deletes a user. */
    public void deleteUser(String user) {
        calls.write(
                AuthGrpc.getUserDeleteMethod(),
                AuthUserDeleteRequest.newBuilder().setName(user).build());
    }

    /** The names of a user's roles. */
    public List<String> rolesOf(String user) {
        return List.copyOf(calls.read(
                        AuthGrpc.getUserGetMethod(),
                        AuthUserGetRequest.newBuilder().setName(user).build())
                .getRolesList());
    }

    /** Grants a role to a user. */
    public void grantRole(String user, String role) {
        var request = AuthUserGrantRoleRequest.newBuilder()
                .setUser(user)
                .setRole(role)
                .build();
        calls.write(AuthGrpc.getUserGrantRoleMethod(), request);
    }

    /** Revokes a role from a user. */
    public void revokeRole(String user, String role) {
        var request = AuthUserRevokeRoleRequest.newBuilder()
                .setName(user)
                .setRole(role)
                .build();
        calls.write(AuthGrpc.getUserRevokeRoleMethod(), request);
    }

    /** The names of all roles. */
    public List<String> roles() {
        return List.copyOf(calls.read(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
                .getRolesList());
    }

    /** Adds a role without permissions. */
    public void addRole(String role) {
        calls.write(
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.newBuilder().setName(role).build());
    }

    /** Deletes a role, and revokes it from all users. */
    public void deleteRole(String role) {
        calls.write(
                AuthGrpc.getRoleDeleteMethod(),
                AuthRoleDeleteRequest.newBuilder().setRole(role).build());
    }

    /** The permissions of a role. */
    public List<Permission> permissionsOf(String role) {
        return calls
                .read(
                        AuthGrpc.getRoleGetMethod(),
                        AuthRoleGetRequest.newBuilder().setRole(role).build())
                .getPermList()
                .stream()
                // A permission of an unknown type allows nothing.
                .filter(granted -> granted.getPermType() != io.actd.protocol.auth.Permission.Type.UNRECOGNIZED)
                .map(AuthAdmin::permission)
                .toList();
    }

    /** Grants a role access to a key or a range, replacing its permission for exactly these keys. */
    public void grantPermission(String role, Keys keys, Access access) {
        var request = AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(permission(keys, access))
                .build();
        calls.write(AuthGrpc.getRoleGrantPermissionMethod(), request);
    }

    /** Revokes the permission that a role has for exactly these keys. */
    public void revokePermission(String role, Keys keys) {
        var request = AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(role)
                .setKey(bytes(keys.from()))
                .setRangeEnd(bytes(keys.end()))
                .build();
        calls.write(AuthGrpc.getRoleRevokePermissionMethod(), request);
    }
}
