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
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.scheduler.RunQueue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Checks permissions. An administrator grants a user the permission for a key and revokes it again, while the user requests the
 * key at random members. A request must be refused if the permission was revoked before it began, and must be served if it was
 * granted before (spec A-24). If the outcome of a change is unknown, both continue with a new user.
 */
public final class PermissionClient {
    private static final String ROOT = "root";
    private static final ByteString KEY = ByteString.copyFromUtf8("k/rights");
    private static final UserAddOptions NO_PASSWORD =
            UserAddOptions.newBuilder().setNoPassword(true).build();
    private static final long PATIENCE_NANOS = 3_000_000_000L;
    private static final long PAUSE_NANOS = 400_000_000L;

    private final int number;
    private final List<Machine> machines;
    private final Recorder recorder;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final Consumer<String> violated;
    private final SimulatedRpc calls;
    /** The requests that are needed before the user has its role. */
    private final Queue<InternalRaftRequest.Builder> preparations = new ArrayDeque<>();

    private int users;
    /** Counts the beginnings and ends of changes. A request is checked only if there was none while it ran. */
    private int changes;

    private boolean granted;
    private boolean changing;
    private boolean asking;
    private boolean stopped;
    private int values;

    public PermissionClient(
            int number,
            List<Machine> machines,
            Recorder recorder,
            RunQueue queue,
            SplittableRandom random,
            Consumer<String> violated) {
        this.number = number;
        this.machines = machines;
        this.recorder = recorder;
        this.queue = queue;
        this.random = random;
        this.violated = violated;
        this.calls = SimulatedRpc.of("rights", queue, random.split());
    }

    /** Begins. */
    public void start() {
        preparations.add(command()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName(ROOT).setOptions(NO_PASSWORD)));
        preparations.add(command()
                .setAuthUserGrantRole(
                        AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT)));
        preparations.add(command().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
        nextUser();
        administer();
    }

    /** Sends no more requests. */
    public void stop() {
        stopped = true;
    }

    /** True if it is not waiting for an answer. */
    public boolean isIdle() {
        return !changing && !asking;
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
        preparations.add(
                command().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(role())));
        preparations.add(command()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName(user()).setOptions(NO_PASSWORD)));
        preparations.add(command()
                .setAuthUserGrantRole(
                        AuthUserGrantRoleRequest.newBuilder().setUser(user()).setRole(role())));
    }

    private Machine any() {
        return machines.get(random.nextInt(machines.size()));
    }

    private static InternalRaftRequest as(String user, InternalRaftRequest.Builder request) {
        return request.setHeader(RequestHeader.newBuilder().setUsername(user)).build();
    }

    private void administer() {
        calls.process().after(random.nextLong(PAUSE_NANOS), "rights", () -> {
            if (stopped) return;
            changing = true;
            var preparation = preparations.peek();
            if (preparation == null) change();
            else prepare(preparation);
        });
    }

    /** Repeats a request until it is done; an answer that it was done before also counts. */
    private void prepare(InternalRaftRequest.Builder preparation) {
        calls.call(any(), as(ROOT, preparation), PATIENCE_NANOS, answer -> {
            changing = false;
            boolean done = answer instanceof CallResult.Ok
                    || (answer instanceof CallResult.Refused refused
                            && (refused.refusal() == EtcdError.USER_EXISTS
                                    || refused.refusal() == EtcdError.ROLE_EXISTS));
            if (done) preparations.remove();
            if (preparations.isEmpty()) ask();
            administer();
        });
    }

    private void change() {
        changes++;
        boolean grants = !granted;
        var request = command();
        if (grants) {
            var everything = Permission.newBuilder().setKey(KEY).setPermType(Permission.Type.READWRITE);
            request.setAuthRoleGrantPermission(
                    AuthRoleGrantPermissionRequest.newBuilder().setName(role()).setPerm(everything));
        } else {
            request.setAuthRoleRevokePermission(
                    AuthRoleRevokePermissionRequest.newBuilder().setRole(role()).setKey(KEY));
        }
        calls.call(any(), as(ROOT, request), PATIENCE_NANOS, answer -> {
            changing = false;
            changes++;
            if (answer instanceof CallResult.Ok) granted = grants;
            else nextUser();
            administer();
        });
    }

    private void ask() {
        calls.process().after(random.nextLong(PAUSE_NANOS / 8), "user", () -> {
            if (stopped || asking || !preparations.isEmpty()) return;
            asking = true;
            boolean may = granted;
            int before = changes;
            boolean settled = !changing;
            var machine = any();
            long begun = queue.now();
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
            calls.call(machine, as(user, command), PATIENCE_NANOS, answer -> {
                asking = false;
                recorder.ended(number, machine.name(), request, begun, answer);
                boolean served = answer instanceof CallResult.Ok;
                boolean denied = answer instanceof CallResult.Refused refused
                        && refused.refusal() == EtcdError.PERMISSION_DENIED;
                if (settled && before == changes && (may ? denied : served)) {
                    violated.accept("RIGHTS " + user + (may ? " may, but was refused" : " may not, but was served")
                            + " at " + machine.name() + ", asked at " + begun);
                }
                ask();
            });
        });
    }
}
