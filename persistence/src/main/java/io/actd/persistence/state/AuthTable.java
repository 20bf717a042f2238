package io.actd.persistence.state;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import java.util.List;

/** Users and roles as stored (spec FM-71). Changed by the writer thread; {@link #now} may be read from any. */
final class AuthTable {
    private static final byte[] ENABLED = RecordCodec.ascii("authEnabled");
    private static final byte[] REVISION = RecordCodec.ascii("authRevision");

    private final BufferedBackend backend;
    private volatile AuthState state = AuthState.EMPTY;

    private AuthTable(BufferedBackend backend) {
        this.backend = backend;
    }

    static AuthTable load(BufferedBackend backend) {
        var table = new AuthTable(backend);
        RecordCodec.each(
                backend,
                Bucket.AUTH_USERS,
                (key, row) -> table.state = table.now()
                        .withUser(RecordCodec.text(key), RecordCodec.parse(User.parser(), row, Bucket.AUTH_USERS)));
        RecordCodec.each(
                backend,
                Bucket.AUTH_ROLES,
                (key, row) -> table.state = table.now()
                        .withRole(RecordCodec.text(key), RecordCodec.parse(Role.parser(), row, Bucket.AUTH_ROLES)));
        var enabled = backend.get(Bucket.AUTH, ENABLED);
        var revision = backend.get(Bucket.AUTH, REVISION);
        table.state = table.now()
                .at(
                        enabled != null && enabled.length == 1 && enabled[0] == 1,
                        revision == null ? AuthState.EMPTY.revision() : RecordCodec.uint64(revision));
        return table;
    }

    AuthState now() {
        return state;
    }

    void switchTo(boolean on) {
        backend.put(Bucket.AUTH, ENABLED, new byte[] {(byte) (on ? 1 : 0)});
        var next = now().at(on, now().revision());
        if (on) state = next;
        else advanceTo(next);
    }

    void put(User user) {
        advanceTo(write(state, user));
    }

    void removeUser(String name) {
        backend.delete(Bucket.AUTH_USERS, RecordCodec.ascii(name));
        advanceTo(state.withUser(name, null));
    }

    void put(Role role) {
        backend.put(Bucket.AUTH_ROLES, role.getName().toByteArray(), role.toByteArray());
        advanceTo(state.withRole(role.getName().toStringUtf8(), role));
    }

    /** @param changed those who had it, without it */
    void removeRole(String name, List<User> changed) {
        backend.delete(Bucket.AUTH_ROLES, RecordCodec.ascii(name));
        var next = state.withRole(name, null);
        for (var user : changed) next = write(next, user);
        advanceTo(next);
    }

    private AuthState write(AuthState before, User user) {
        backend.put(Bucket.AUTH_USERS, user.getName().toByteArray(), user.toByteArray());
        return before.withUser(user.getName().toStringUtf8(), user);
    }

    /** Publishes the state under the next auth revision. */
    private void advanceTo(AuthState next) {
        backend.put(Bucket.AUTH, REVISION, RecordCodec.uint64(next.revision() + 1));
        state = next.at(next.enabled(), next.revision() + 1);
    }
}
