package io.actd.bench;

import io.actd.protocol.api.KVGrpc;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * One run of a workload whose clients are in this JVM: its connections to the leader, and its latencies. Thread-safe.
 */
final class Measurement implements AutoCloseable {
    private static final int CONNECTIONS = 4;

    /**
     * Generates load until {@link System#nanoTime} reaches the given value, and returns the number of failed
     * operations.
     */
    interface Load {
        long runUntil(long endNanos) throws Exception;
    }

    private final ServerUnderTest target;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final LongStream.Builder micros = LongStream.builder();

    /** Connects now, so that no measured call has to. */
    Measurement(ServerUnderTest target) {
        this.target = target;
        for (int i = 0; i < CONNECTIONS; i++) {
            channels.add(ServerUnderTest.channel(target.leaderPort()));
            KVGrpc.newBlockingStub(channels.getLast()).range(Workloads.HOT_GET);
        }
    }

    /** Returns the connection for a request or a watcher, round-robin. */
    ManagedChannel channel(long number) {
        return channels.get((int) (number % CONNECTIONS));
    }

    /** Records an operation that has just succeeded. */
    synchronized void completed(long startNanos) {
        micros.add((System.nanoTime() - startNanos) / 1000);
    }

    Sample run(int seconds, Load load) throws Exception {
        var usage = target.usage();
        long startNanos = System.nanoTime();
        long failed = load.runUntil(startNanos + seconds * 1_000_000_000L);
        double elapsed = (System.nanoTime() - startNanos) / 1e9;
        return Sample.of(micros.build().toArray(), elapsed, usage.totals(), failed);
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
