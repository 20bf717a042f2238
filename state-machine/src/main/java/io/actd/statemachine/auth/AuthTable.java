package io.actd.statemachine.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Stores the users and roles (spec FM-71). Modified by the writer thread; {@link #current} may be called from any
 * thread.
 */
public final class AuthTable {
    private static final byte[] ENABLED = RecordCodec.utf8("authEnabled");
    private static final byte[] REVISION = RecordCodec.utf8("authRevision");
    private static final int REPLACEMENT_CHARACTER = 0xFFFD;

    private final BufferedBackend backend;
    private final SimpleTokens tokens;
    private final RevokedTokens revoked;
    private volatile AuthState state = AuthState.EMPTY;

    /** Loads the table. */
    public AuthTable(BufferedBackend backend, SimpleTokens tokens) {
        this.backend = backend;
        this.tokens = tokens;
        this.revoked = new RevokedTokens(backend);
        backend.forEach(
                Bucket.AUTH_USERS,
                (key, record) -> state = current()
                        .withUser(RecordCodec.text(key), RecordCodec.parse(User.parser(), record, Bucket.AUTH_USERS)));
        backend.forEach(
                Bucket.AUTH_ROLES,
                (key, record) -> state = current()
                        .withRole(RecordCodec.text(key), RecordCodec.parse(Role.parser(), record, Bucket.AUTH_ROLES)));
        var enabled = backend.get(Bucket.AUTH, ENABLED);
        var revision = backend.get(Bucket.AUTH, REVISION);
        state = current()
                .at(
                        enabled != null && enabled.length == 1 && enabled[0] == 1,
                        revision == null ? AuthState.EMPTY.revision() : RecordCodec.uint64(revision));
    }

    /** Returns the users and roles as of the last applied change. */
    public AuthState current() {
        return state;
    }

    /**
     * Returns the simple tokens. They belong to one store: after a snapshot is installed, clients must authenticate
     * again.
     */
    public SimpleTokens tokens() {
        return tokens;
    }

    RevokedTokens revoked() {
        return revoked;
    }

    /** Returns the effect that makes a change, and responds with the message that {@code withHeader} returns. */
    static Command.Effect change(
            State state, Function<ResponseHeader, Message.Builder> withHeader, Consumer<AuthTable> change) {
        return () -> {
            change.accept(state.table(AuthTable.class));
            return Operation.Result.of(withHeader.apply(state.header()));
        };
    }

    /** Replaces all users and roles at once. A user whose password has changed loses its tokens. */
    public void replace(boolean enabled, long revision, List<User> users, List<Role> roles) {
        var before = state;
        delete(Bucket.AUTH_USERS, Set.copyOf(before.userNames()));
        delete(Bucket.AUTH_ROLES, Set.copyOf(before.roleNames()));
        var next = AuthState.EMPTY.at(enabled, revision - 1);
        for (var user : inKeyOrder(users, User::getName)) next = write(next, user);
        for (var role : inKeyOrder(roles, Role::getName)) next = write(next, role);
        backend.put(Bucket.AUTH, ENABLED, new byte[] {(byte) (enabled ? 1 : 0)});
        publishNextRevision(next);
        for (var name : before.userNames()) {
            var user = enabled ? next.user(name) : null;
            if (user == null
                    || !user.getPassword().equals(before.requireUser(name).getPassword())) {
                tokens.removeAllOf(name);
            }
        }
    }

    void setEnabled(boolean on) {
        if (on == state.enabled()) return;
        backend.put(Bucket.AUTH, ENABLED, new byte[] {(byte) (on ? 1 : 0)});
        var next = current().at(on, current().revision());
        if (on) state = next;
        else publishNextRevision(next);
        if (!on) tokens.clear();
    }

    void put(User user) {
        publishNextRevision(write(state, user));
    }

    void removeUser(String name) {
        delete(Bucket.AUTH_USERS, Set.of(name));
        publishNextRevision(state.withUser(name, null));
        tokens.removeAllOf(name);
    }

    void put(Role role) {
        publishNextRevision(write(state, role));
    }

    /**
     * Adds a role and replaces users, as one change.
     *
     * @param changed are written in this order
     */
    void addRole(Role role, List<User> changed) {
        var next = write(state, role);
        for (var user : changed) next = write(next, user);
        publishNextRevision(next);
    }

    /**
     * Removes a role.
     *
     * @param changed the users that had the role, already without it
     */
    void removeRole(String name, List<User> changed) {
        delete(Bucket.AUTH_ROLES, Set.of(name));
        var next = state.withRole(name, null);
        for (var user : changed) next = write(next, user);
        publishNextRevision(next);
    }

    /** Of several names that decode to the same text, the last one counts. A start loads them in this order. */
    private static <T> List<T> inKeyOrder(List<T> records, Function<T, ByteString> name) {
        return records.stream()
                .sorted(Comparator.comparing(name, ByteString.unsignedLexicographicalComparator()))
                .toList();
    }

    /** etcd accepts a name that is not UTF-8. Its text has replacement characters, and so does not give its key. */
    private void delete(Bucket bucket, Set<String> names) {
        var keys = new ArrayList<byte[]>();
        if (names.stream().anyMatch(name -> name.indexOf(REPLACEMENT_CHARACTER) >= 0)) {
            backend.forEach(bucket, (key, record) -> {
                if (names.contains(RecordCodec.text(key))) keys.add(key);
            });
        } else {
            names.forEach(name -> keys.add(RecordCodec.utf8(name)));
        }
        keys.forEach(key -> backend.delete(bucket, key));
    }

    private AuthState write(AuthState before, User user) {
        backend.put(Bucket.AUTH_USERS, user.getName().toByteArray(), user.toByteArray());
        return before.withUser(user.getName().toStringUtf8(), user);
    }

    private AuthState write(AuthState before, Role role) {
        backend.put(Bucket.AUTH_ROLES, role.getName().toByteArray(), role.toByteArray());
        return before.withRole(role.getName().toStringUtf8(), role);
    }

    /** Publishes the state under the next auth revision. */
    private void publishNextRevision(AuthState next) {
        backend.put(Bucket.AUTH, REVISION, RecordCodec.uint64(next.revision() + 1));
        state = next.at(next.enabled(), next.revision() + 1);
    }
}
