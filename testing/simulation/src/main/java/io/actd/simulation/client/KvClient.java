package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.testkit.check.Operation;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Sends one request at a time to a member, and switches to a random member after a failure. It never retries a request.
 */
public final class KvClient {
    /**
     * The request rate of a client.
     *
     * @param thinkNanos the maximum time between a response and the next request
     * @param burst the maximum number of requests before a pause
     * @param pauseNanos the maximum pause
     */
    public record Pacing(long thinkNanos, int burst, long pauseNanos) {}

    private static final long TIMEOUT_NANOS = 3_000_000_000L;

    private final int clientId;
    private final List<Host> hosts;
    private final Recorder recorder;
    private final LivenessChecker liveness;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final SimulatedRpc rpc;
    private final Workload workload;
    private final Pacing pacing;
    private int server;
    private int remainingInBurst;
    private boolean inFlight;
    private boolean stopped;

    /** Creates a stopped client that calls any of {@code hosts}; its id makes its values unique. */
    public KvClient(
            int clientId,
            List<Host> hosts,
            Recorder recorder,
            LivenessChecker liveness,
            RunQueue queue,
            SplittableRandom random,
            Workload.Mix mix,
            Pacing pacing) {
        this.clientId = clientId;
        this.hosts = hosts;
        this.recorder = recorder;
        this.liveness = liveness;
        this.queue = queue;
        this.random = random;
        this.pacing = pacing;
        this.rpc = SimulatedRpc.of("c" + clientId, queue, random.split());
        this.workload = new Workload(clientId, mix, random.split());
        this.server = random.nextInt(hosts.size());
    }

    /** Schedules the next request. */
    public void start() {
        boolean pauses = remainingInBurst-- <= 0;
        if (pauses) remainingInBurst = random.nextInt(pacing.burst());
        rpc.process()
                .after(random.nextLong(pauses ? pacing.pauseNanos() : pacing.thinkNanos()), "think", this::sendNext);
    }

    /** Sends no more requests. */
    public void stop() {
        stopped = true;
    }

    /** Returns whether no call is in flight. */
    public boolean isIdle() {
        return !inFlight;
    }

    private void sendNext() {
        if (stopped) return;
        inFlight = true;
        var host = hosts.get(server);
        Message request = workload.next();
        long startNanos = queue.now();
        rpc.call(host, request, TIMEOUT_NANOS, result -> {
            inFlight = false;
            recorder.recordCall(clientId, host.name(), request, startNanos, result);
            liveness.onCallCompleted(host, startNanos, result);
            if (result instanceof CallResult.Success success)
                workload.observeRevision(Operation.revision(success.response()));
            else server = random.nextInt(hosts.size());
            start();
        });
    }
}
