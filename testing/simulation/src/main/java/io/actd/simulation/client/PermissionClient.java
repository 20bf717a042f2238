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
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Checks authorization. An administrator repeatedly grants and revokes a user's permission for a key, while the user
 * accesses the key on random members. A request must be denied if the permission was revoked before it began, and
 * served if it was granted before (spec A-24). After a change of unknown outcome, both continue with a new user.
 */
public final class PermissionClient {
    private static final String ROOT = "root";
    private static final ByteString KEY = ByteString.copyFromUtf8("k/rights");
    private static final UserAddOptions NO_PASSWORD =
            UserAddOptions.newBuilder().setNoPassword(true).build();
    private static final long TIMEOUT_NANOS = 3_000_000_000L;
    private static final long PAUSE_NANOS = 400_000_000L;

    private final int clientId;
    private final List<Host> hosts;
    private final Recorder recorder;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final Consumer<String> onViolation;
    private final SimulatedRpc rpc;
    /** The requests that create the user and grant its role. */
    private final Queue<InternalRaftRequest.Builder> setupRequests = new ArrayDeque<>();

    private int users;
    /** Counts the starts and completions of permission changes. A request is checked only if none overlapped it. */
    private int changes;

    private boolean authEnabled;
    private boolean granted;
    private boolean changing;
    private boolean inFlight;
    private boolean stopped;
    private int values;

    /** Creates a stopped client that reports wrong authorization decisions to {@code onViolation}. */
    public PermissionClient(
            int clientId,
            List<Host> hosts,
            Recorder recorder,
            RunQueue queue,
            SplittableRandom random,
            Consumer<String> onViolation) {
        this.clientId = clientId;
        this.hosts = hosts;
        this.recorder = recorder;
        this.queue = queue;
        this.random = random;
        this.onViolation = onViolation;
        this.rpc = SimulatedRpc.of("rights", queue, random.split());
    }

    /** Enables authentication, then starts the administrator and the user. */
    public void start() {
        setupRequests.add(command()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName(ROOT).setOptions(NO_PASSWORD)));
        setupRequests.add(command()
                .setAuthUserGrantRole(
                        AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT)));
        setupRequests.add(command().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
        nextUser();
        scheduleAdminRequest();
    }

    /** Sends no more requests. */
    public void stop() {
        stopped = true;
    }

    /** Returns whether the cluster has confirmed that authentication is enabled. */
    public boolean isAuthEnabled() {
        return authEnabled;
    }

    /** Returns whether no call is in flight. */
    public boolean isIdle() {
        return !changing && !inFlight;
    }

    private static InternalRaftRequest.Builder command() {
        return InternalRaftRequest.newBuilder();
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
        setupRequests.add(
                command().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(role())));
        setupRequests.add(command()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName(user()).setOptions(NO_PASSWORD)));
        setupRequests.add(command()
                .setAuthUserGrantRole(
                        AuthUserGrantRoleRequest.newBuilder().setUser(user()).setRole(role())));
    }

    private Host randomHost() {
        return hosts.get(random.nextInt(hosts.size()));
    }

    private static InternalRaftRequest as(String user, InternalRaftRequest.Builder request) {
        return request.setHeader(RequestHeader.newBuilder().setUsername(user)).build();
    }

    private void scheduleAdminRequest() {
        rpc.process().after(random.nextLong(PAUSE_NANOS), "rights", () -> {
            if (stopped) return;
            changing = true;
            var setupRequest = setupRequests.peek();
            if (setupRequest == null) togglePermission();
            else sendSetup(setupRequest);
        });
    }

    /** Retries a request until it succeeds; an "already exists" error counts as success. */
    private void sendSetup(InternalRaftRequest.Builder setupRequest) {
        rpc.call(randomHost(), as(ROOT, setupRequest), TIMEOUT_NANOS, result -> {
            changing = false;
            boolean done = result instanceof CallResult.Success
                    || (result instanceof CallResult.Failure failure
                            && (failure.error() == EtcdError.USER_EXISTS || failure.error() == EtcdError.ROLE_EXISTS));
            if (done) authEnabled |= setupRequests.remove().hasAuthEnable();
            if (setupRequests.isEmpty()) scheduleUserRequest();
            scheduleAdminRequest();
        });
    }

    private void togglePermission() {
        changes++;
        boolean grants = !granted;
        var request = command();
        if (grants) {
            var readWrite = Permission.newBuilder().setKey(KEY).setPermType(Permission.Type.READWRITE);
            request.setAuthRoleGrantPermission(
                    AuthRoleGrantPermissionRequest.newBuilder().setName(role()).setPerm(readWrite));
        } else {
            request.setAuthRoleRevokePermission(
                    AuthRoleRevokePermissionRequest.newBuilder().setRole(role()).setKey(KEY));
        }
        rpc.call(randomHost(), as(ROOT, request), TIMEOUT_NANOS, result -> {
            changing = false;
            changes++;
            if (result instanceof CallResult.Success) granted = grants;
            else nextUser();
            scheduleAdminRequest();
        });
    }

    private void scheduleUserRequest() {
        rpc.process().after(random.nextLong(PAUSE_NANOS / 8), "user", () -> {
            if (stopped || inFlight || !setupRequests.isEmpty()) return;
            inFlight = true;
            boolean permitted = granted;
            int before = changes;
            boolean settled = !changing;
            var host = randomHost();
            long startNanos = queue.now();
            Message request = random.nextBoolean()
                    ? RangeRequest.newBuilder().setKey(KEY).build()
                    : PutRequest.newBuilder()
                            .setKey(KEY)
                            .setValue(ByteString.copyFromUtf8("rights " + values++))
                            .build();
            var command = command();
            if (request instanceof PutRequest put) command.setPut(put);
            else command.setRange((RangeRequest) request);
            var user = user();
            rpc.call(host, as(user, command), TIMEOUT_NANOS, result -> {
                inFlight = false;
                recorder.recordCall(clientId, host.name(), request, startNanos, result);
                boolean served = result instanceof CallResult.Success;
                boolean denied =
                        result instanceof CallResult.Failure failure && failure.error() == EtcdError.PERMISSION_DENIED;
                if (settled && before == changes && (permitted ? denied : served)) {
                    onViolation.accept("PERMISSIONS " + user
                            + (permitted ? " has permission, but was denied" : " has no permission, but was served")
                            + " at " + host.name() + ", called at " + startNanos);
                }
                scheduleUserRequest();
            });
        });
    }
}
