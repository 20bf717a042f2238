package io.actd.simulation.client;

import io.actd.requests.RpcException;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/** Carries one client's requests to members and the responses back, each with a random latency. */
final class SimulatedRpc {
    private static final long MEAN_LATENCY_NANOS = 300_000;

    private final VirtualProcess client;
    private final SplittableRandom random;

    /**
     * Creates the transport of a client.
     *
     * @param client the process in which callbacks run
     */
    SimulatedRpc(VirtualProcess client, SplittableRandom random) {
        this.client = client;
        this.random = random;
    }

    private long latencyNanos() {
        return MEAN_LATENCY_NANOS / 2 + random.nextLong(MEAN_LATENCY_NANOS);
    }

    /** Calls a member. {@code onResult} runs exactly once, after {@code timeoutNanos} at the latest. */
    Call call(Host host, RpcRequest request, long timeoutNanos, Consumer<CallResult> onResult) {
        var call = new Call(host, onResult);
        call.cancelTimeout = client.after(timeoutNanos, "timeout", call::cancel);
        client.after(latencyNanos(), "call", () -> call.arrive(request, timeoutNanos));
        return call;
    }

    /** A call that its client may cancel. */
    final class Call {
        private final Host host;
        private final Consumer<CallResult> onResult;
        private final Runnable onConnectionLost = this::onConnectionLost;
        private final CompletableFuture<Done> cancelled = new CompletableFuture<>();
        private @Nullable VirtualProcess serving;
        private Runnable cancelTimeout = () -> {};
        private boolean completed;

        Call(Host host, Consumer<CallResult> onResult) {
            this.host = host;
            this.onResult = onResult;
        }

        void arrive(RpcRequest request, long timeoutNanos) {
            if (!host.clientPort().acceptCall()) return;
            var server = host.server();
            if (server == null) {
                respond(CallResult.NotSent.INSTANCE);
                return;
            }
            host.clientPort().connect(onConnectionLost);
            serving = server.process();
            serving.submit(
                    "api", () -> server.call(request, timeoutNanos, cancelled).whenComplete((response, failure) -> {
                        if (!server.process().isAlive()) return;
                        host.clientPort().disconnect(onConnectionLost);
                        if (failure == null) respond(new CallResult.Success(response));
                        else if (failure instanceof RpcException error) respond(new CallResult.Failure(error.status()));
                        else onConnectionLost();
                    }));
        }

        /** Runs the action when the member learns that the call is cancelled. */
        void onCancelled(Runnable action) {
            cancelled.thenRun(action);
        }

        void cancel() {
            if (completed) return;
            host.clientPort().disconnect(onConnectionLost);
            if (serving != null) serving.submit("cancel", () -> cancelled.complete(Done.getInstance()));
            complete(CallResult.Unknown.INSTANCE);
        }

        private void onConnectionLost() {
            respond(CallResult.Unknown.INSTANCE);
        }

        void respond(CallResult result) {
            client.after(latencyNanos(), "response", () -> complete(result));
        }

        void complete(CallResult result) {
            if (completed) return;
            completed = true;
            cancelTimeout.run();
            onResult.accept(result);
        }
    }
}
