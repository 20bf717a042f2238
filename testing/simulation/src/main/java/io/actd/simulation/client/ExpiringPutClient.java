package io.actd.simulation.client;

import io.actd.protocol.api.InternalRaftRequest;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.testkit.check.ExpiringPuts;
import java.util.List;
import java.util.SplittableRandom;

/** Sends {@link ExpiringPuts}, one at a time, to random members. */
public final class ExpiringPutClient {
    private static final long TIMEOUT_NANOS = 2_000_000_000L;
    private static final long THINK_NANOS = 1_500_000_000L;

    private final int clientId;
    private final List<Host> hosts;
    private final Recorder recorder;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final SimulatedRpc rpc;
    private long sent;
    private boolean inFlight;
    private boolean stopped;

    /** Creates a client that sends nothing until it is started; its id makes its keys and values unique. */
    public ExpiringPutClient(
            int clientId, List<Host> hosts, Recorder recorder, RunQueue queue, SplittableRandom random) {
        this.clientId = clientId;
        this.hosts = hosts;
        this.recorder = recorder;
        this.queue = queue;
        this.random = random;
        this.rpc = SimulatedRpc.of("t" + clientId, queue, random.split());
    }

    /** Schedules the next put. */
    public void start() {
        rpc.process().after(random.nextLong(THINK_NANOS), "think", this::sendNext);
    }

    /** Sends no more puts. */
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
        var host = hosts.get(random.nextInt(hosts.size()));
        var put = ExpiringPuts.put(clientId, sent++);
        var command = InternalRaftRequest.newBuilder().setPut(put).setPutOptions(ExpiringPuts.optionsOf(put));
        long startNanos = queue.now();
        rpc.call(host, command.build(), TIMEOUT_NANOS, result -> {
            inFlight = false;
            recorder.recordCall(clientId, host.name(), put, startNanos, result);
            start();
        });
    }
}
