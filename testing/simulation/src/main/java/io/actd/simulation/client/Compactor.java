package io.actd.simulation.client;

import io.actd.protocol.api.CompactionRequest;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/** Compacts the store at random intervals, but never beyond the revision that the recording watch has seen. */
public final class Compactor {
    private static final long TIMEOUT_NANOS = 3_000_000_000L;

    private final List<Host> hosts;
    private final Recorder recorder;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final SimulatedRpc rpc;
    private final LongSupplier seenRevision;
    private final long everyNanos;
    private boolean inFlight;
    private boolean stopped;

    /**
     * Creates a stopped compactor.
     *
     * @param everyNanos the maximum time between two compactions
     */
    public Compactor(
            List<Host> hosts,
            Recorder recorder,
            RunQueue queue,
            SplittableRandom random,
            LongSupplier seenRevision,
            long everyNanos) {
        this.hosts = hosts;
        this.recorder = recorder;
        this.queue = queue;
        this.random = random;
        this.seenRevision = seenRevision;
        this.everyNanos = everyNanos;
        this.rpc = SimulatedRpc.of("comp", queue, random.split());
    }

    /** Schedules the next compaction. */
    public void start() {
        rpc.process().after(random.nextLong(everyNanos), "compact", this::compact);
    }

    /** Sends no more requests. */
    public void stop() {
        stopped = true;
    }

    /** Returns whether no call is in flight. */
    public boolean isIdle() {
        return !inFlight;
    }

    private void compact() {
        if (stopped) return;
        long revision = seenRevision.getAsLong() - random.nextInt(20);
        if (revision <= 1) {
            start();
            return;
        }
        var host = hosts.get(random.nextInt(hosts.size()));
        var request = CompactionRequest.newBuilder().setRevision(revision).build();
        inFlight = true;
        long startNanos = queue.now();
        rpc.call(host, request, TIMEOUT_NANOS, result -> {
            inFlight = false;
            recorder.recordCall(-2, host.name(), request, startNanos, result);
            start();
        });
    }
}
