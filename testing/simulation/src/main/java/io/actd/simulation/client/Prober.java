package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutRequest;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import java.util.SplittableRandom;

/** Retries a put on one member until it succeeds, each time with a new value. */
public final class Prober {
    private static final long TIMEOUT_NANOS = 2_000_000_000L;
    private static final long PAUSE_NANOS = 200_000_000L;

    private final int number;
    private final Host host;
    private final PutRequest put;
    private final Recorder recorder;
    private final RunQueue queue;
    private final SimulatedRpc rpc;
    private int attempts;
    private boolean succeeded;

    /** Creates a stopped prober; each attempt appends its number to the value of {@code put}. */
    public Prober(int number, Host host, PutRequest put, Recorder recorder, RunQueue queue, SplittableRandom random) {
        this.number = number;
        this.host = host;
        this.put = put;
        this.recorder = recorder;
        this.queue = queue;
        this.rpc = SimulatedRpc.of("p-" + host.name(), queue, random);
    }

    /** Sends the next attempt. */
    public void start() {
        attempts++;
        var value = put.getValue().concat(ByteString.copyFromUtf8(" no. " + attempts));
        var request = put.toBuilder().setValue(value).build();
        long startNanos = queue.now();
        rpc.call(host, request, TIMEOUT_NANOS, result -> {
            recorder.recordCall(number, host.name(), request, startNanos, result);
            succeeded = result instanceof CallResult.Success;
            if (!succeeded) rpc.process().after(PAUSE_NANOS, "again", this::start);
        });
    }

    /** Returns whether an attempt has succeeded. */
    public boolean succeeded() {
        return succeeded;
    }
}
