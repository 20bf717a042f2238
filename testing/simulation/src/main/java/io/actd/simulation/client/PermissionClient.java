package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthRoleRevokePermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.simulation.cluster.RpcRequest;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Checks authorization. An administrator repeatedly grants and revokes a user's permission for a key, while the user
 * accesses the key on random members. A request must be denied if the permission was revoked before it began, and
 * served if it was granted before (spec A-24). After a change of unknown outcome, both continue with a new user.
 */
public final class PermissionClient extends Client {
    private static final String ROOT = "root";
    private static final ByteString KEY = ByteString.copyFromUtf8("k/rights");
    private static final UserAddOptions NO_PASSWORD =
            UserAddOptions.newBuilder().setNoPassword(true).build();
    private static final long PAUSE_NANOS = 400_000_000L;

    /** The requests that create the user and grant its role. */
    private final Queue<Message.Builder> setupRequests = new ArrayDeque<>();

    private int users;
    /** Counts the starts and completions of permission changes. A request is checked only if none overlapped it. */
    private int changes;

    private boolean authEnabled;
    private boolean granted;
    private boolean changing;
    private boolean accessing;
    private int values;

    /** Creates a client that first enables authentication. */
    public PermissionClient(Context context) {
        super(context, PAUSE_NANOS);
        addUser(ROOT, ROOT);
        setupRequests.add(AuthEnableRequest.newBuilder());
        nextUser();
    }

    /** Returns whether the cluster has confirmed that authentication is enabled. */
    public boolean isAuthEnabled() {
        return authEnabled;
    }

    private String user() {
        return "u" + users;
    }

    private String role() {
        return "r" + users;
    }

    private void nextUser() {
        users++;
        granted = false;
        setupRequests.add(AuthRoleAddRequest.newBuilder().setName(role()));
        addUser(user(), role());
    }

    private void addUser(String user, String role) {
        setupRequests.add(AuthUserAddRequest.newBuilder().setName(user).setOptions(NO_PASSWORD));
        setupRequests.add(AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role));
    }

    @Override
    void runRound() {
        if (setupRequests.isEmpty()) togglePermission();
        else sendSetup();
    }

    /** Retries a request until it succeeds; an "already exists" error counts as success. */
    private void sendSetup() {
        send(RpcRequest.of(setupRequests.element().build()).as(ROOT), call -> {
            var result = call.result();
            if (call.succeeded() || result.is(EtcdError.USER_EXISTS) || result.is(EtcdError.ROLE_EXISTS)) {
                authEnabled |= setupRequests.remove() instanceof AuthEnableRequest.Builder;
            }
            if (setupRequests.isEmpty()) scheduleAccess();
            start();
        });
    }

    private void togglePermission() {
        changing = true;
        changes++;
        var readWrite = Permission.newBuilder().setKey(KEY).setPermType(Permission.Type.READWRITE);
        Message.Builder request = granted
                ? AuthRoleRevokePermissionRequest.newBuilder().setRole(role()).setKey(KEY)
                : AuthRoleGrantPermissionRequest.newBuilder().setName(role()).setPerm(readWrite);
        send(RpcRequest.of(request.build()).as(ROOT), call -> {
            changing = false;
            changes++;
            if (call.succeeded()) granted = !granted;
            else nextUser();
            start();
        });
    }

    private void scheduleAccess() {
        after(random.nextLong(PAUSE_NANOS / 8), this::access);
    }

    private void access() {
        if (isStopped() || accessing || !setupRequests.isEmpty()) return;
        accessing = true;
        int before = changes;
        Message.Builder request = random.nextBoolean()
                ? RangeRequest.newBuilder().setKey(KEY)
                : put(KEY.toStringUtf8(), "rights " + values++);
        send(RpcRequest.of(request.build()).as(user()), call -> {
            accessing = false;
            boolean wrong = granted ? call.result().is(EtcdError.PERMISSION_DENIED) : call.succeeded();
            if (wrong && !changing && before == changes) {
                report("PERMISSIONS " + user()
                        + (granted ? " has permission, but was denied" : " has no permission, but was served")
                        + " at " + call.host().name() + ", called at " + call.startNanos());
            }
            scheduleAccess();
        });
    }
}
