package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.RequestId;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.HostClock;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.testkit.check.Operation;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Sends one request at a time to a member, and switches to a random member after a failure. Clients with an
 * odd id give half of their writes a request ID and retry those, sometimes even after a response.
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

    private static final int MAX_ATTEMPTS = 4;

    private final int clientId;
    private final List<Host> hosts;
    private final Recorder recorder;
    private final LivenessChecker liveness;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final SimulatedRpc rpc;
    private final Workload workload;
    private final Pacing pacing;
    private final BooleanSupplier mayRetry;
    private final Consumer<String> onViolation;
    private int server;
    private long requestIds;
    private int remainingInBurst;
    private boolean inFlight;
    private boolean stopped;

    /**
     * Creates a stopped client that calls any of {@code hosts}; its id makes its values unique.
     *
     * @param mayRetry whether a write that begins now may have a request ID
     */
    public KvClient(
            int clientId,
            List<Host> hosts,
            Recorder recorder,
            LivenessChecker liveness,
            RunQueue queue,
            SplittableRandom random,
            Workload.Mix mix,
            Pacing pacing,
            BooleanSupplier mayRetry,
            Consumer<String> onViolation) {
        this.mayRetry = mayRetry;
        this.onViolation = onViolation;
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
        if (clientId % 2 == 1 && random.nextBoolean() && mayRetry.getAsBoolean()) {
            var id = new RequestId(HostClock.exactMillis(startNanos), clientId + "." + requestIds++);
            var write = RetriedWrite.of(request, id, onViolation);
            if (write != null) {
                attempt(write, request, startNanos, 1);
                return;
            }
        }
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

    private void attempt(RetriedWrite write, Message request, long firstNanos, int number) {
        var host = hosts.get(server);
        long startNanos = queue.now();
        rpc.call(host, write.command(), TIMEOUT_NANOS, attempt -> {
            write.onAttempt(host.name(), attempt);
            if (!RetriedWrite.isUnavailable(attempt)) liveness.onCallCompleted(host, startNanos, attempt);
            server = random.nextInt(hosts.size());
            boolean again =
                    !Recorder.isKnown(attempt) || (attempt instanceof CallResult.Success && random.nextInt(4) == 0);
            if (again && number < MAX_ATTEMPTS && !stopped) {
                attempt(write, request, firstNanos, number + 1);
                return;
            }
            inFlight = false;
            recorder.recordCall(clientId, write.server(), request, firstNanos, write.result());
            if (write.result() instanceof CallResult.Success success)
                workload.observeRevision(Operation.revision(success.response()));
            start();
        });
    }
}
