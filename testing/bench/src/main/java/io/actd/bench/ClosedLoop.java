package io.actd.bench;

import io.actd.protocol.api.KVGrpc;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

/** Keeps a fixed number of Puts in flight at the leader: sends the next one when an earlier one completes. */
record ClosedLoop(int inFlight) {
    private static final int CONNECTIONS = 4;
    private static final int KEYS = 100_000;

    /** Starts Puts for this long, and returns when the last one has completed. */
    void run(ServerUnderTest target, int seconds) throws InterruptedException {
        int port = target.leaderPort();
        var channels = Stream.generate(() -> ServerUnderTest.channel(port))
                .limit(CONNECTIONS)
                .toList();
        try {
            var stubs = channels.stream().map(KVGrpc::newFutureStub).toList();
            var permits = new Semaphore(inFlight);
            long endNanos = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
            for (int number = 0; System.nanoTime() - endNanos < 0; number++) {
                permits.acquire();
                stubs.get(number % CONNECTIONS)
                        .put(Workloads.put("d", number % KEYS))
                        .addListener(permits::release, Runnable::run);
            }
            permits.acquire(inFlight);
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }
}
