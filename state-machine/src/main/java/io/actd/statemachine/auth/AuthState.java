package io.actd.statemachine.auth;

import com.google.common.collect.MapMaker;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.State;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.TreeMap;
import scala.jdk.javaapi.CollectionConverters;
import scala.math.Ordering;

/** An immutable snapshot of the users, roles and permissions (spec auth.md). */
@ExtensionApi
public final class AuthState {
    /** The name of the user that must exist, and of the role that has all permissions. */
    public static final String ROOT = "root";

    /** The objects of a user, a role, a granted role or a permission, without names and keys. */
    private static final long ITEM_BYTES = 250;
    /** A name is also kept as a string; a permission also as a range to read and one to write, each with an end. */
    private static final long COPIES = 5;

    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private static final int MAX_UNCACHED_ROLES = 8;
    private static final UserRanges ROOT_RANGES = new UserRanges(List.of(KeyRanges.ALL));

    static final AuthState EMPTY = new AuthState(false, 1, emptyMap(), emptyMap(), 0);

    /**
     * A role with the ranges that it may read and write (spec A-16). Ranges are not stored per user, which would need
     * memory for every combination of user and permission.
     */
    private static final class RolePermissions {
        final Role role;
        private volatile @Nullable KeyRanges read;
        private volatile @Nullable KeyRanges write;
        private volatile byte @Nullable [] digest;

        RolePermissions(Role role) {
            this.role = role;
        }

        KeyRanges read() {
            var known = read;
            if (known == null) read = known = ranges(Permission.Type.READ);
            return known;
        }

        KeyRanges write() {
            var known = write;
            if (known == null) write = known = ranges(Permission.Type.WRITE);
            return known;
        }

        byte[] digest() {
            var known = digest;
            if (known == null) {
                digest = known = Hashing.sha256().hashBytes(role.toByteArray()).asBytes();
            }
            return known;
        }

        private KeyRanges ranges(Permission.Type type) {
            return KeyRanges.of(role.getKeyPermissionList().stream()
                    .filter(one -> one.getPermType() == type || one.getPermType() == Permission.Type.READWRITE)
                    .toList());
        }
    }

    /**
     * Hashes that show whether a user has changed. They depend only on replicated state, so all members compute the
     * same ones.
     *
     * @param password changes with the password hash. It covers the secret salt, so it is of no use for guessing
     * @param permissions covers the user's roles and their permissions
     */
    public record UserDigest(String password, String permissions) {}

    private final boolean enabled;
    private final long revision;
    // Persistent maps: a change copies one path of the tree.
    private final TreeMap<String, User> users;
    private final TreeMap<String, RolePermissions> roles;
    private final long heapBytes;

    // By user. The values are weak: they serve a series of checks, such as those of a txn, and retain no heap.
    private final Map<String, UserRanges> readRanges =
            new MapMaker().weakValues().makeMap();
    private final Map<String, UserRanges> writeRanges =
            new MapMaker().weakValues().makeMap();

    private AuthState(
            boolean enabled,
            long revision,
            TreeMap<String, User> users,
            TreeMap<String, RolePermissions> roles,
            long heapBytes) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = users;
        this.roles = roles;
        this.heapBytes = heapBytes;
    }

    private static <V> TreeMap<String, V> emptyMap() {
        return new TreeMap<>(Ordering.comparatorToOrdering(Comparator.<String>naturalOrder()));
    }

    private static <V> @Nullable V find(TreeMap<String, V> map, String name) {
        var found = map.get(name);
        return found.isEmpty() ? null : found.get();
    }

    /** Estimates the heap that users and roles take, in bytes. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Estimates the heap of a message with this many users, roles, granted roles and permissions. */
    public static long heapBytes(Message message, int items) {
        return COPIES * message.getSerializedSize() + ITEM_BYTES * items;
    }

    private static long heapBytes(@Nullable User user) {
        return user == null ? 0 : heapBytes(user, 1 + user.getRolesCount());
    }

    private static long heapBytes(@Nullable Role role) {
        return role == null ? 0 : heapBytes(role, 1 + role.getKeyPermissionCount());
    }

    /** Returns whether authentication is enabled. While it is not, every check passes. */
    public boolean enabled() {
        return enabled;
    }

    /** Returns the auth revision, which each change of users, roles or permissions increments (spec A-4). */
    public long revision() {
        return revision;
    }

    /** Returns the user with this name, or null if there is none. */
    public @Nullable User user(String name) {
        return find(users, name);
    }

    /** Returns the user with the roles that count for this caller, or null if there is no such user. */
    public @Nullable User user(AuthInfo caller) {
        var external = caller.externalRoles();
        if (external == null) return user(caller.user());
        return User.newBuilder()
                .setName(ByteString.copyFromUtf8(caller.user()))
                .addAllRoles(external)
                .build();
    }

    /** Returns the digest of the user with this name, or null if there is none. */
    public @Nullable UserDigest digest(String name) {
        var user = user(name);
        if (user == null) return null;
        var sha256 = Hashing.sha256().newHasher();
        var password =
                Hashing.sha256().hashBytes(user.getPassword().toByteArray()).asBytes();
        sha256.putBytes(user.toBuilder().clearPassword().build().toByteArray());
        for (var roleName : user.getRolesList()) {
            var permissions = find(roles, roleName);
            if (permissions != null) sha256.putBytes(permissions.digest());
        }
        return new UserDigest(
                BASE64.encodeToString(password),
                BASE64.encodeToString(sha256.hash().asBytes()));
    }

    /** Returns the role with this name, or null if there is none. */
    public @Nullable Role role(String name) {
        var permissions = find(roles, name);
        return permissions == null ? null : permissions.role;
    }

    /** Returns the user names in ascending order. */
    public Collection<String> userNames() {
        return CollectionConverters.asJavaCollection(users.keys());
    }

    /** Returns the role names in ascending order. */
    public Collection<String> roleNames() {
        return CollectionConverters.asJavaCollection(roles.keys());
    }

    Stream<User> users() {
        return CollectionConverters.asJavaCollection(users.values()).stream();
    }

    /** Returns the users that have this role, each without it. */
    List<User> usersAfterRevoking(String role) {
        return users().filter(user -> user.getRolesList().contains(role))
                .map(user -> UserCommands.without(user, role))
                .toList();
    }

    /** Returns null if the caller may perform root-only operations, otherwise the error (spec ). */
    public @Nullable EtcdError checkAdmin(AuthInfo caller) {
        if (!enabled) return null;
        if (caller.user().isEmpty()) return EtcdError.USER_EMPTY;
        var user = user(caller);
        if (user == null) return EtcdError.USER_NOT_FOUND;
        return isRoot(user) ? null : EtcdError.PERMISSION_DENIED;
    }

    /** Returns whether one of the caller's roles carries this right. */
    boolean hasRight(AuthInfo caller, Right right) {
        var user = user(caller);
        var role = role(right.roleName());
        return user != null
                && role != null
                && role.getRight().equals(right.id())
                && user.getRolesList().contains(right.roleName());
    }

    /** Returns null if the caller has this access, READ or WRITE, to all keys of the range, otherwise the error. */
    @Nullable
    EtcdError checkRange(AuthInfo caller, Permission.Type access, KeyRange range) {
        if (!enabled) return null;
        if (caller.authRevision() == 0) return EtcdError.USER_EMPTY;
        if (Long.compareUnsigned(caller.authRevision(), revision) < 0) return EtcdError.AUTH_OLD_REVISION; // spec A-24
        var user = user(caller);
        if (user == null) return EtcdError.PERMISSION_DENIED;
        return ranges(caller, user, access).cover(range.key(), range.end()) ? null : EtcdError.PERMISSION_DENIED;
    }

    /**
     * Returns the end of a permitted range that contains the key, or null if it has no upper bound. The user must have
     * that permission.
     */
    @Nullable
    ByteString endOfPermission(AuthInfo caller, Permission.Type access, ByteString key) {
        var end = ranges(caller, Objects.requireNonNull(user(caller)), access).furthestEnd(key.toByteArray());
        return end == null ? null : ByteString.copyFrom(end);
    }

    private UserRanges ranges(AuthInfo caller, User user, Permission.Type access) {
        if (user.getRolesCount() <= MAX_UNCACHED_ROLES || caller.externalRoles() != null) {
            return collectRanges(user, access);
        }
        var cached = access == Permission.Type.READ ? readRanges : writeRanges;
        return cached.computeIfAbsent(caller.user(), absent -> collectRanges(user, access));
    }

    private UserRanges collectRanges(User user, Permission.Type access) {
        if (isRoot(user)) return ROOT_RANGES;
        var ranges = new ArrayList<KeyRanges>(user.getRolesCount());
        for (var name : user.getRolesList()) {
            var permissions = find(roles, name);
            if (permissions != null) {
                ranges.add(access == Permission.Type.READ ? permissions.read() : permissions.write());
            }
        }
        return new UserRanges(ranges);
    }

    /** Returns the current users and roles of a state. */
    public static AuthState of(State state) {
        return state.table(AuthTable.class).current();
    }

    /** Replaces all users and roles with those of another cluster. Only for the effect of a command. */
    public static void replace(State state, boolean enabled, long revision, List<User> users, List<Role> roles) {
        state.table(AuthTable.class).replace(enabled, revision, users, roles);
    }

    User requireUser(String name) {
        var user = user(name);
        if (user == null) throw new RequestException(EtcdError.USER_NOT_FOUND);
        return user;
    }

    Role requireRole(String name) {
        var role = role(name);
        if (role == null) throw new RequestException(EtcdError.ROLE_NOT_FOUND);
        return role;
    }

    /** Returns whether this is the root user or role while auth is enabled, when it is needed to manage users. */
    boolean isProtected(String name) {
        return enabled && name.equals(ROOT);
    }

    static boolean isRoot(User user) {
        return user.getRolesList().contains(ROOT);
    }

    /** Returns a copy with the same users and roles. The {@code with} methods preserve these two values. */
    AuthState at(boolean newEnabled, long newRevision) {
        return new AuthState(newEnabled, newRevision, users, roles, heapBytes);
    }

    /** Returns a copy with this user, or without it if {@code user} is null. */
    AuthState withUser(String name, @Nullable User user) {
        var changed = user == null ? users.removed(name) : users.updated(name, user);
        return new AuthState(enabled, revision, changed, roles, heapBytes - heapBytes(user(name)) + heapBytes(user));
    }

    /** Returns a copy with this role, or without it if {@code role} is null. */
    AuthState withRole(String name, @Nullable Role role) {
        var changed = role == null ? roles.removed(name) : roles.updated(name, new RolePermissions(role));
        return new AuthState(enabled, revision, users, changed, heapBytes - heapBytes(role(name)) + heapBytes(role));
    }
}
