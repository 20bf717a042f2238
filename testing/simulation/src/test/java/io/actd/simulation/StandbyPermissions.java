package io.actd.simulation;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.auth.Permission;
import io.actd.requests.RpcException;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Changes the users of a source with one member at random, and checks that its standby never allows what the source
 * denies. It also checks the reverse for writes and linearizable reads.
 */
final class StandbyPermissions {
    private static final String ROLE = "app";
    private static final String PASSWORD = "password";
    private static final ByteString KEY = ByteString.copyFromUtf8("app/key");
    private static final ByteString WRITTEN_KEY = ByteString.copyFromUtf8("app/written");
    private static final long CHANGE_PAUSE_NANOS = 4_000_000_000L;
    private static final long CALL_PAUSE_NANOS = 100_000_000L;
    private static final long RACE_NANOS = 10_000_000L;
    private static final long RETRY_NANOS = 5_000_000_000L;

    /** The errors with which the source says that an earlier attempt of a change has succeeded. */
    private static final List<EtcdError> ALREADY_DONE =
            List.of(EtcdError.USER_EXISTS, EtcdError.ROLE_EXISTS, EtcdError.USER_NOT_FOUND, EtcdError.ROLE_NOT_GRANTED);

    /** A client. The one without a name never logs in. */
    private final class User {
        final String name;
        boolean exists;
        boolean hasRole;

        @Nullable
        String token;

        /** What the source decides for this client; null while a change may alter that. */
        @Nullable
        Boolean isAllowed = true;

        long decidedNanos;

        User(String name) {
            this.name = name;
        }

        boolean willBeAllowed() {
            return !isEnabled || hasRole;
        }

        boolean hasBeen(boolean allowed, long sinceNanos) {
            return isAllowed != null && isAllowed == allowed && decidedNanos <= sinceNanos;
        }
    }

    private final StandbyClusters clusters;
    private final Host source;
    private final List<User> users = List.of(new User(""), new User("ann"), new User("bob"));
    private boolean isEnabled;
    private int toggles;

    long served;
    long denied;

    StandbyPermissions(StandbyClusters clusters) {
        this.clusters = clusters;
        this.source = clusters.source.getFirst();
    }

    /** Enables authentication on the source, which must serve, and goes on for good. */
    void start() {
        var permission = Permission.newBuilder()
                .setKey(ByteString.copyFromUtf8("app/"))
                .setRangeEnd(ByteString.copyFromUtf8("app0"))
                .setPermType(Permission.Type.READWRITE);
        for (var request : List.of(
                AuthUserAddRequest.newBuilder().setName("root").setPassword(PASSWORD),
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root"),
                AuthRoleAddRequest.newBuilder().setName(ROLE),
                AuthRoleGrantPermissionRequest.newBuilder().setName(ROLE).setPerm(permission))) {
            clusters.call(source, request.build()).join();
        }
        change(toggle());
        callLater();
    }

    private long now() {
        return clusters.queue.now();
    }

    // The operator of the source.

    private Message.Builder toggle() {
        isEnabled = !isEnabled;
        toggles++;
        return isEnabled ? AuthEnableRequest.newBuilder() : AuthDisableRequest.newBuilder();
    }

    private Message.Builder nextChange() {
        if (!isEnabled || clusters.random.nextInt(8) == 0) return toggle();
        var user = users.get(1 + clusters.random.nextInt(users.size() - 1));
        if (!user.exists) {
            user.exists = true;
            return AuthUserAddRequest.newBuilder().setName(user.name).setPassword(PASSWORD);
        }
        user.hasRole = !user.hasRole;
        if (user.hasRole) {
            return AuthUserGrantRoleRequest.newBuilder().setUser(user.name).setRole(ROLE);
        }
        user.exists = clusters.random.nextBoolean();
        return user.exists
                ? AuthUserRevokeRoleRequest.newBuilder().setName(user.name).setRole(ROLE)
                : AuthUserDeleteRequest.newBuilder().setName(user.name);
    }

    private void change(Message.Builder request) {
        for (var user : users) {
            if (!user.hasBeen(user.willBeAllowed(), now())) user.isAllowed = null;
        }
        var done = new CompletableFuture<Void>();
        sendUntilDone(request.build(), done);
        done.thenRun(this::onChanged);
    }

    private void sendUntilDone(Message request, CompletableFuture<Void> done) {
        if (done.isDone()) return;
        clusters.send(source, RpcRequest.of(request)).whenComplete((response, failure) -> {
            if (failure == null || ALREADY_DONE.stream().anyMatch(error -> is(failure, error))) done.complete(null);
        });
        clusters.operator.after(RETRY_NANOS, "change again", () -> sendUntilDone(request, done));
    }

    private void onChanged() {
        for (var user : users) {
            if (user.isAllowed != null) continue;
            user.isAllowed = user.willBeAllowed();
            user.decidedNanos = now();
        }
        writeAsRoot();
        clusters.operator.after(clusters.random.nextLong(CHANGE_PAUSE_NANOS), "change", () -> change(nextChange()));
    }

    /** The value is the time of the write. */
    private void writeAsRoot() {
        var put = PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8(Long.toString(now())));
        clusters.send(source, RpcRequest.of(put.build()));
    }

    // The clients of the standby.

    private void callLater() {
        clusters.operator.after(clusters.random.nextLong(CALL_PAUSE_NANOS), "call", () -> {
            var user = users.get(clusters.random.nextInt(users.size()));
            switch (clusters.random.nextInt(6)) {
                case 0 -> writeAsRoot();
                case 1 -> checkDecision(user, PutRequest.newBuilder().setKey(WRITTEN_KEY));
                case 2 -> checkDecision(user, RangeRequest.newBuilder().setKey(KEY));
                case 3 -> revokeWhileRootAttachesAKey(user);
                default -> checkSerializableRead(user);
            }
            callLater();
        });
    }

    private CompletableFuture<Message> send(User user, Message.Builder request) {
        var host = clusters.anyOf(clusters.standby);
        return clusters.send(host, RpcRequest.of(request.build()).withToken(user.token))
                .whenComplete((response, failure) -> {
                    if (is(failure, EtcdError.INVALID_AUTH_TOKEN) || is(failure, EtcdError.USER_EMPTY)) {
                        logIn(user, host);
                    }
                });
    }

    private void logIn(User user, Host host) {
        if (user.name.isEmpty()) return;
        var login = AuthenticateRequest.newBuilder().setName(user.name).setPassword(PASSWORD);
        clusters.send(host, RpcRequest.of(login.build()).withToken(null))
                .thenAccept(response -> user.token = ((AuthenticateResponse) response).getToken());
    }

    private void checkDecision(User user, Message.Builder request) {
        long startNanos = now();
        var what = request.getDescriptorForType().getName();
        send(user, request).whenComplete((response, failure) -> {
            if (failure == null) {
                served++;
                check(!user.hasBeen(false, startNanos), user, "was served a " + what + " that the source denies");
            } else if (is(failure, EtcdError.PERMISSION_DENIED) || is(failure, EtcdError.USER_EMPTY)) {
                denied++;
                boolean needsLogin =
                        is(failure, EtcdError.USER_EMPTY) && !users.getFirst().hasBeen(true, startNanos);
                check(
                        needsLogin || !user.hasBeen(true, startNanos),
                        user,
                        "was denied a " + what + " that the source allows");
            }
        });
    }

    private void checkSerializableRead(User user) {
        send(user, RangeRequest.newBuilder().setKey(KEY).setSerializable(true)).thenAccept(response -> {
            for (var found : ((RangeResponse) response).getKvsList()) {
                long writtenNanos = Long.parseLong(found.getValue().toStringUtf8());
                check(
                        !user.hasBeen(false, writtenNanos),
                        user,
                        "has read a value from after the loss of its permission");
            }
        });
    }

    private void revokeWhileRootAttachesAKey(User user) {
        if (user.name.isEmpty() || !isEnabled || !users.getFirst().hasBeen(false, now())) return;
        int togglesBefore = toggles;
        send(user, LeaseGrantRequest.newBuilder().setTTL(3600)).thenAccept(granted -> {
            long lease = ((LeaseGrantResponse) granted).getID();
            var revoked = send(user, LeaseRevokeRequest.newBuilder().setID(lease));
            var put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("secret/" + lease))
                    .setLease(lease);
            clusters.operator.after(clusters.random.nextLong(RACE_NANOS), "attach", () -> clusters.send(
                            source, RpcRequest.of(put.build()))
                    .runAfterBoth(
                            revoked,
                            () -> check(toggles != togglesBefore, user, "has deleted a forbidden key with its lease")));
        });
    }

    private static boolean is(@Nullable Throwable failure, EtcdError error) {
        return failure != null
                && Throwables.getCausalChain(failure).stream()
                        .anyMatch(cause -> cause instanceof RpcException call && call.is(error));
    }

    private void check(boolean holds, User user, String violation) {
        if (!holds) clusters.violations.add("the client \"" + user.name + "\" " + violation);
    }
}
