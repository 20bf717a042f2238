package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.Outcome;
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** Carries the calls of one client to members, and the answers back. Both take time. */
public final class SimulatedRpc {
    private static final long USUAL_NANOS = 300_000;

    private final VirtualProcess client;
    private final SplittableRandom random;

    /** @param client the process that gets the answers */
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

    private long wayNanos() {
        return USUAL_NANOS / 2 + random.nextLong(USUAL_NANOS);
    }

    /** Calls a member. {@code onAnswer} runs exactly once, at the latest after {@code patienceNanos}. */
    public void call(Machine machine, Message request, long patienceNanos, Consumer<CallResult> onAnswer) {
        var call = new Call(machine, onAnswer);
        call.patience = client.after(patienceNanos, "timeout", () -> call.end(CallResult.Unknown.INSTANCE));
        client.after(wayNanos(), "call", () -> call.arrive(request));
    }

    private final class Call {
        private final Machine machine;
        private final Consumer<CallResult> onAnswer;
        private final Runnable broken = this::broken;
        private Runnable patience = () -> {};
        private boolean ended;

        Call(Machine machine, Consumer<CallResult> onAnswer) {
            this.machine = machine;
            this.onAnswer = onAnswer;
        }

        void arrive(Message request) {
            if (!machine.isReached()) return;
            var api = machine.api();
            var process = machine.process();
            if (api == null || process == null) {
                back(CallResult.NotSent.INSTANCE);
                return;
            }
            machine.onEnd(broken);
            process.soon(
                    "api",
                    () -> SimulatedApi.serve(api, request, outcome -> {
                        machine.notOnEnd(broken);
                        back(
                                switch (outcome) {
                                    case Outcome.Success ok -> new CallResult.Ok(ok.response());
                                    case Outcome.Failure refused -> new CallResult.Refused(refused.error());
                                });
                    }));
        }

        private void broken() {
            back(CallResult.Unknown.INSTANCE);
        }

        void back(CallResult answer) {
            client.after(wayNanos(), "answer", () -> end(answer));
        }

        void end(CallResult answer) {
            if (ended) return;
            ended = true;
            patience.run();
            onAnswer.accept(answer);
        }
    }
}
