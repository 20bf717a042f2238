package io.actd.state;

import com.google.protobuf.ByteString;
import io.actd.protocol.Refusal;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Users, their roles and the rights of these roles, at one moment (spec auth.md). Immutable; a change makes a new one. */
public final class AuthState {
    /** The user that must exist, and the role that may do everything. */
    public static final String ROOT = "root";

    static final AuthState EMPTY = new AuthState(false, 1, new TreeMap<>(), new TreeMap<>());

    /** The rights of all roles of a user together (spec A-16). */
    private record Rights(boolean root, KeyRanges read, KeyRanges write) {}

    private final boolean enabled;
    private final long revision;
    private final SortedMap<String, User> users;
    private final SortedMap<String, Role> roles;
    /** By user, made when first asked for. */
    private final ConcurrentHashMap<String, Rights> rights = new ConcurrentHashMap<>();

    AuthState(boolean enabled, long revision, SortedMap<String, User> users, SortedMap<String, Role> roles) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = users;
        this.roles = roles;
    }

    public boolean enabled() {
        return enabled;
    }

    /** Raised by each change of users, roles and permissions (spec A-4). */
    public long revision() {
        return revision;
    }

    public @Nullable User user(String name) {
        return users.get(name);
    }

    public @Nullable Role role(String name) {
        return roles.get(name);
    }

    /** Ascending by name. */
    public SortedMap<String, User> users() {
        return users;
    }

    /** Ascending by name. */
    public SortedMap<String, Role> roles() {
        return roles;
    }

    /** Null if the caller may do what only root may (spec ). */
    public @Nullable Refusal refuseAdmin(Identity who) {
        if (!enabled) return null;
        if (who.user().isEmpty()) return Refusal.USER_EMPTY;
        var user = users.get(who.user());
        if (user == null) return Refusal.USER_NOT_FOUND;
        return isRoot(user) ? null : Refusal.PERMISSION_DENIED;
    }

    /** Null if the caller may read all keys of the range. */
    public @Nullable Refusal refuseRead(Identity who, ByteString key, ByteString rangeEnd) {
        return refuse(who, held -> held.read.cover(key, rangeEnd));
    }

    /** Null if the caller may write all keys of the range. */
    public @Nullable Refusal refuseWrite(Identity who, ByteString key, ByteString rangeEnd) {
        return refuse(who, held -> held.write.cover(key, rangeEnd));
    }

    private @Nullable Refusal refuse(Identity who, Predicate<Rights> allowed) {
        if (!enabled) return null;
        if (who.authRevision() == 0) return Refusal.USER_EMPTY;
        if (Long.compareUnsigned(who.authRevision(), revision) < 0) return Refusal.AUTH_OLD_REVISION; // spec A-24
        var held = rights.get(who.user());
        if (held == null) {
            var user = users.get(who.user());
            if (user == null) return Refusal.PERMISSION_DENIED;
            held = rightsOf(user);
            rights.put(who.user(), held);
        }
        return held.root || allowed.test(held) ? null : Refusal.PERMISSION_DENIED;
    }

    private Rights rightsOf(User user) {
        var read = new ArrayList<Permission>();
        var write = new ArrayList<Permission>();
        for (var name : user.getRolesList()) {
            var role = roles.get(name);
            if (role == null) continue; // root need not be there
            for (var one : role.getKeyPermissionList()) {
                switch (one.getPermType()) {
                    case READ -> read.add(one);
                    case WRITE -> write.add(one);
                    case READWRITE -> {
                        read.add(one);
                        write.add(one);
                    }
                    case UNRECOGNIZED -> {} // can be granted, and allows nothing
                }
            }
        }
        return new Rights(isRoot(user), KeyRanges.of(read), KeyRanges.of(write));
    }

    static boolean isRoot(User user) {
        return user.getRolesList().contains(ROOT);
    }

    AuthState switched(boolean on) {
        return keepingRights(new AuthState(on, on ? revision : revision + 1, users, roles), name -> true);
    }

    /** With these users instead of those of the same name. */
    AuthState with(List<User> changed) {
        var all = new TreeMap<>(users);
        for (var user : changed) all.put(user.getName().toStringUtf8(), user);
        return keepingRights(
                new AuthState(enabled, revision + 1, all, roles),
                name -> Objects.equals(all.get(name), users.get(name)));
    }

    AuthState withoutUser(String name) {
        var rest = new TreeMap<>(users);
        rest.remove(name);
        return keepingRights(new AuthState(enabled, revision + 1, rest, roles), rest::containsKey);
    }

    AuthState with(Role changed) {
        var all = new TreeMap<>(roles);
        var name = changed.getName().toStringUtf8();
        all.put(name, changed);
        return keepingRights(new AuthState(enabled, revision + 1, users, all), user -> !hasRole(user, name));
    }

    /** Takes the role from all that have it. */
    AuthState withoutRole(String name, List<User> changed) {
        var rest = new TreeMap<>(roles);
        rest.remove(name);
        var all = new TreeMap<>(users);
        for (var user : changed) all.put(user.getName().toStringUtf8(), user);
        return keepingRights(
                new AuthState(enabled, revision + 1, all, rest),
                user -> Objects.equals(all.get(user), users.get(user)));
    }

    private boolean hasRole(String name, String role) {
        var user = users.get(name);
        return user != null && user.getRolesList().contains(role);
    }

    /** Keeps the computed rights of unchanged users: with thousands of ranges they take long to compute. */
    private AuthState keepingRights(AuthState next, Predicate<String> unchanged) {
        rights.forEach((name, held) -> {
            if (unchanged.test(name)) next.rights.put(name, held);
        });
        return next;
    }
}
