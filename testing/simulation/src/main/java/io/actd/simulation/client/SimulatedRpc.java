package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.Outcome;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** Carries one client's requests to members and the responses back, each with a random latency. */
public final class SimulatedRpc {
    private static final long MEAN_LATENCY_NANOS = 300_000;

    private final VirtualProcess client;
    private final SplittableRandom random;

    /**
     * Creates the transport of a client.
     *
     * @param client the process in which callbacks run
     */
    public SimulatedRpc(VirtualProcess client, SplittableRandom random) {
        this.client = client;
        this.random = random;
    }

    static SimulatedRpc of(String name, RunQueue queue, SplittableRandom random) {
        return new SimulatedRpc(new VirtualProcess(name, queue, 1), random);
    }

    VirtualProcess process() {
        return client;
    }

    private long latencyNanos() {
        return MEAN_LATENCY_NANOS / 2 + random.nextLong(MEAN_LATENCY_NANOS);
    }

    /** Calls a member. {@code onResult} runs exactly once, after {@code timeoutNanos} at the latest. */
    public void call(Host host, Message request, long timeoutNanos, Consumer<CallResult> onResult) {
        var call = new Call(host, onResult);
        call.cancelTimeout = client.after(timeoutNanos, "timeout", () -> call.complete(CallResult.Unknown.INSTANCE));
        client.after(latencyNanos(), "call", () -> call.arrive(request));
    }

    private final class Call {
        private final Host host;
        private final Consumer<CallResult> onResult;
        private final Runnable onConnectionLost = this::onConnectionLost;
        private Runnable cancelTimeout = () -> {};
        private boolean completed;

        Call(Host host, Consumer<CallResult> onResult) {
            this.host = host;
            this.onResult = onResult;
        }

        void arrive(Message request) {
            if (!host.clientPort().acceptCall()) return;
            var api = host.api();
            var process = host.process();
            if (api == null || process == null) {
                respond(CallResult.NotSent.INSTANCE);
                return;
            }
            host.clientPort().connect(onConnectionLost);
            process.submit(
                    "api",
                    () -> SimulatedApi.serve(api, request, outcome -> {
                        host.clientPort().disconnect(onConnectionLost);
                        respond(
                                switch (outcome) {
                                    case Outcome.Success success -> new CallResult.Success(success.response());
                                    case Outcome.Failure failure -> new CallResult.Failure(failure.error());
                                });
                    }));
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
