package io.actd.state;

import io.actd.backend.BufferedBackend;
import io.actd.environment.engine.Bucket;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import java.util.List;
import java.util.TreeMap;

/** Users and roles as stored (spec FM-71). Changed by the writer thread; {@link #now} may be read from any. */
final class AuthTable {
    private static final byte[] ENABLED = Rows.ascii("authEnabled");
    private static final byte[] REVISION = Rows.ascii("authRevision");

    private final BufferedBackend backend;
    private volatile AuthState state;

    private AuthTable(BufferedBackend backend, AuthState state) {
        this.backend = backend;
        this.state = state;
    }

    static AuthTable load(BufferedBackend backend) {
        var users = new TreeMap<String, User>();
        var roles = new TreeMap<String, Role>();
        Rows.each(
                backend,
                Bucket.AUTH_USERS,
                (key, row) -> users.put(Rows.text(key), Rows.parse(User.parser(), row, Bucket.AUTH_USERS)));
        Rows.each(
                backend,
                Bucket.AUTH_ROLES,
                (key, row) -> roles.put(Rows.text(key), Rows.parse(Role.parser(), row, Bucket.AUTH_ROLES)));
        var enabled = backend.get(Bucket.AUTH, ENABLED);
        var revision = backend.get(Bucket.AUTH, REVISION);
        return new AuthTable(
                backend,
                new AuthState(
                        enabled != null && enabled.length == 1 && enabled[0] == 1,
                        revision == null ? AuthState.EMPTY.revision() : Rows.uint64(revision),
                        users,
                        roles));
    }

    AuthState now() {
        return state;
    }

    void switchTo(boolean on) {
        backend.put(Bucket.AUTH, ENABLED, new byte[] {(byte) (on ? 1 : 0)});
        become(state.switched(on));
    }

    void put(User user) {
        write(user);
        become(state.with(List.of(user)));
    }

    void removeUser(String name) {
        backend.delete(Bucket.AUTH_USERS, Rows.ascii(name));
        become(state.withoutUser(name));
    }

    void put(Role role) {
        backend.put(Bucket.AUTH_ROLES, role.getName().toByteArray(), role.toByteArray());
        become(state.with(role));
    }

    /** @param changed those who had it, without it */
    void removeRole(String name, List<User> changed) {
        backend.delete(Bucket.AUTH_ROLES, Rows.ascii(name));
        changed.forEach(this::write);
        become(state.withoutRole(name, changed));
    }

    private void write(User user) {
        backend.put(Bucket.AUTH_USERS, user.getName().toByteArray(), user.toByteArray());
    }

    private void become(AuthState next) {
        if (next.revision() != state.revision()) backend.put(Bucket.AUTH, REVISION, Rows.uint64(next.revision()));
        state = next;
    }
}
