package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.PutRequest;
import io.actd.requests.GrpcStatus;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** A process that works in rounds of calls, with a random pause before each round, until it is stopped. */
public abstract class Client {
    private static final long TIMEOUT_NANOS = 3_000_000_000L;

    /**
     * What the clients of a simulation share.
     *
     * @param random each client splits its own generator from it
     * @param onViolation receives violated invariants
     */
    public record Context(
            List<Host> hosts,
            Recorder recorder,
            RunQueue queue,
            SplittableRandom random,
            Consumer<String> onViolation) {
        /** Returns the context of a client that calls only this host. */
        public Context pinnedTo(Host host) {
            return new Context(List.of(host), recorder, queue, random, onViolation);
        }

        Host randomHost(SplittableRandom choice) {
            return hosts.get(choice.nextInt(hosts.size()));
        }
    }

    /** A call that has just completed. */
    record Call(Host host, long startNanos, CallResult result) {
        boolean succeeded() {
            return result instanceof CallResult.Success;
        }

        Call with(CallResult other) {
            return new Call(host, startNanos, other);
        }
    }

    /** Identifies the client in the history, and makes its keys and values unique. */
    final int clientId;

    final Context context;
    final SplittableRandom random;
    private final long maxPauseNanos;
    final VirtualProcess process;
    private final SimulatedRpc rpc;
    private int inFlight;
    private boolean stopped;

    Client(Context context, long maxPauseNanos) {
        this.clientId = context.recorder().newClientId();
        this.context = context;
        this.maxPauseNanos = maxPauseNanos;
        this.random = context.random().split();
        this.process = new VirtualProcess("c" + clientId, context.queue(), 1);
        this.rpc = new SimulatedRpc(process, random.split());
    }

    /** Runs one round, which calls {@link #start} when it has ended. */
    abstract void runRound();

    long nextPauseNanos() {
        return random.nextLong(maxPauseNanos);
    }

    /** Schedules the next round. */
    public final void start() {
        after(nextPauseNanos(), () -> {
            if (!stopped) runRound();
        });
    }

    /** Begins no more rounds. */
    public final void stop() {
        stopped = true;
    }

    final boolean isStopped() {
        return stopped;
    }

    /** Returns whether everything that the client has done is recorded. */
    public boolean isIdle() {
        return inFlight == 0;
    }

    final void after(long nanos, Runnable next) {
        process.after(nanos, "think", next);
    }

    /** Reports a violation, unless it is empty. */
    final void report(String violation) {
        if (!violation.isEmpty()) context.onViolation().accept(violation);
    }

    final void send(Message request, Consumer<Call> then) {
        send(RpcRequest.of(request), then);
    }

    /** Calls a random member, and records the call. Every second client takes a refused call to the next member. */
    final void send(RpcRequest request, Consumer<Call> then) {
        send(
                context.randomHost(random),
                clientId % 2 == 0 ? request : request.withFailover(),
                context.hosts().size(),
                then);
    }

    private void send(Host host, RpcRequest request, int attempts, Consumer<Call> then) {
        call(host, request, call -> {
            record(request.message(), call);
            var hosts = context.hosts();
            if (call.result().isRefusal() && attempts > 1) {
                send(hosts.get((hosts.indexOf(host) + 1) % hosts.size()), request, attempts - 1, then);
            } else {
                then.accept(call);
            }
        });
    }

    /** Calls a member without recording the call. */
    final SimulatedRpc.Call call(Host host, RpcRequest request, Consumer<Call> then) {
        long startNanos = context.queue().now();
        inFlight++;
        return rpc.call(host, request, TIMEOUT_NANOS, result -> {
            inFlight--;
            if (result instanceof CallResult.Failure(var status)
                    && status.code() == GrpcStatus.INTERNAL
                    && !host.mayHaveFailedOnDisk(status.message())) {
                report("NO_INTERNAL_ERROR " + host.name() + " called at " + startNanos + ": " + status);
            }
            then.accept(new Call(host, startNanos, result));
        });
    }

    final void record(Message request, Call call) {
        context.recorder().recordCall(clientId, call.host().name(), request, call.startNanos(), call.result());
    }

    static PutRequest.Builder put(String key, String value) {
        return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFromUtf8(value));
    }
}
