package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.testkit.check.Operation;
import java.util.List;
import java.util.SplittableRandom;

/** Sends one request after another to a member; after a failure it changes to another member. It repeats no request. */
public final class KvClient {
    /**
     * How busy a client is.
     *
     * @param thinkNanos longest time between an answer and the next request
     * @param burst the most requests before a pause
     * @param pauseNanos longest pause
     */
    public record Pace(long thinkNanos, int burst, long pauseNanos) {}

    private static final long PATIENCE_NANOS = 3_000_000_000L;

    private final int number;
    private final List<Machine> machines;
    private final Recorder recorder;
    private final LivenessChecker liveness;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final SimulatedRpc calls;
    private final Workload workload;
    private final Pace pace;
    private int server;
    private int leftOfBurst;
    private boolean asking;
    private boolean stopped;

    public KvClient(
            int number,
            List<Machine> machines,
            Recorder recorder,
            LivenessChecker liveness,
            RunQueue queue,
            SplittableRandom random,
            Workload.Mix mix,
            Pace pace) {
        this.number = number;
        this.machines = machines;
        this.recorder = recorder;
        this.liveness = liveness;
        this.queue = queue;
        this.random = random;
        this.pace = pace;
        this.calls = SimulatedRpc.of("c" + number, queue, random.split());
        this.workload = new Workload(number, mix, random.split());
        this.server = random.nextInt(machines.size());
    }

    /** Begins. */
    public void start() {
        boolean pauses = leftOfBurst-- <= 0;
        if (pauses) leftOfBurst = random.nextInt(pace.burst());
        calls.process().after(random.nextLong(pauses ? pace.pauseNanos() : pace.thinkNanos()), "think", this::ask);
    }

    /** Sends no more requests. */
    public void stop() {
        stopped = true;
    }

    /** True if it is not waiting for an answer. */
    public boolean isIdle() {
        return !asking;
    }

    private void ask() {
        if (stopped) return;
        asking = true;
        var machine = machines.get(server);
        Message request = workload.next();
        long begun = queue.now();
        calls.call(machine, request, PATIENCE_NANOS, answer -> {
            asking = false;
            recorder.ended(number, machine.name(), request, begun, answer);
            liveness.ended(machine, begun, answer);
            if (answer instanceof CallResult.Ok ok) workload.saw(Operation.revision(ok.response()));
            else server = random.nextInt(machines.size());
            start();
        });
    }
}
