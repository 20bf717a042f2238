package io.actd.bench;

import com.google.common.util.concurrent.RateLimiter;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The CPU time that watchers add to the leader of a managed cluster when replicas serve them, and when it does.
 *
 * @param seconds the length of a round
 * @param rounds how many rounds count for each placement of the watchers
 */
record ReplicaBenchmark(int seconds, int rounds, int warmUpSeconds) {
    private static final int WATCHERS = 1000;
    private static final int CONNECTIONS = 4;
    private static final int PUTS_PER_SECOND = 20;
    private static final PutRequest PUT = Workloads.put("f", 0);

    Table run(ServerUnderTest cluster) throws Exception {
        warmUp(cluster);
        long term = cluster.term();
        int leader = cluster.leaderPort();
        var replicas = cluster.ports(ServerUnderTest.Members.REPLICAS);
        double without = 0;
        double onReplicas = 0;
        double onLeader = 0;
        for (int round = 0; round < rounds; round++) {
            // The two that differ least alternate in going first, in case the leader becomes faster over time.
            if (round % 2 == 0) onReplicas += leaderMillisPerSecond(cluster, replicas) / rounds;
            without += leaderMillisPerSecond(cluster, List.of()) / rounds;
            if (round % 2 == 1) onReplicas += leaderMillisPerSecond(cluster, replicas) / rounds;
            onLeader += leaderMillisPerSecond(cluster, List.of(leader)) / rounds;
        }
        if (cluster.term() != term) throw new IllegalStateException("an election has disturbed the measurement");
        return Table.of(
                List.of(
                        "leader CPU ms/s",
                        "no watchers",
                        "on two replicas",
                        "on the leader",
                        "added: replicas / leader",
                        "measured"),
                List.of(
                        "1 000 watchers",
                        Comparison.number(without),
                        Comparison.number(onReplicas),
                        Comparison.number(onLeader),
                        Comparison.cell(onReplicas - without, onLeader - without),
                        Comparison.dated(rounds * seconds + " s each after " + warmUpSeconds + " s")));
    }

    /** At the measured rate alone, the JIT compiler would take many minutes. */
    private void warmUp(ServerUnderTest cluster) throws Exception {
        int each = warmUpSeconds / 3;
        new ClosedLoop<>("warm-up", KVGrpc.getPutMethod(), number -> PUT, CONNECTIONS).run(cluster, each);
        new FanOut("warm-up", WATCHERS).run(cluster, each);
        new ReplicaBenchmark(Math.max(1, each), 1, 0)
                .leaderMillisPerSecond(cluster, cluster.ports(ServerUnderTest.Members.REPLICAS));
    }

    /**
     * Runs one round with the watchers at these client ports; with none if there is no port. Excludes the JIT
     * compiler's time.
     */
    private double leaderMillisPerSecond(ServerUnderTest cluster, List<Integer> ports) throws Exception {
        int watchers = ports.isEmpty() ? 0 : WATCHERS;
        var channels = IntStream.range(0, ports.isEmpty() ? 0 : CONNECTIONS)
                .mapToObj(i -> ServerUnderTest.channel(ports.get(i % ports.size())))
                .toList();
        try (var writer = new Measurement(cluster)) {
            var received = new Semaphore(0);
            for (int i = 0; i < watchers; i++) {
                FanOut.watch(
                        channels.get(i % CONNECTIONS),
                        PUT.getKey(),
                        response -> received.release(response.getCreated() ? 1 : response.getEventsCount()));
            }
            acquire(received, watchers);
            var usage = cluster.usage(cluster.leaderPort());
            var rate = RateLimiter.create(PUTS_PER_SECOND);
            for (int i = 0; i < seconds * PUTS_PER_SECOND; i++) {
                rate.acquire();
                KVGrpc.newBlockingStub(writer.channel(0)).put(PUT);
            }
            acquire(received, watchers * seconds * PUTS_PER_SECOND);
            var used = usage.totals();
            double millis = 1000 * used.cpuSeconds() * (1 - used.compilerShare()) / seconds;
            System.err.printf(
                    Locale.ROOT,
                    "watchers at %s: leader CPU %.0f ms/s, and JIT %.1f %%%n",
                    ports,
                    millis,
                    100 * used.compilerShare());
            return millis;
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
            cluster.usage(cluster.leaderPort()).awaitIdle();
        }
    }

    private static void acquire(Semaphore received, int count) throws InterruptedException {
        if (!received.tryAcquire(count, 1, TimeUnit.MINUTES)) {
            throw new IllegalStateException(
                    "the watchers have received " + received.availablePermits() + " of " + count + " responses");
        }
    }
}
