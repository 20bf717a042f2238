package io.actd.bench;

import io.actd.bench.FailureReport.MemberResult;
import io.actd.bench.FailureReport.NetworkResult;
import io.actd.bench.Fault.Kind;
import io.actd.testkit.TcpProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Measures what clients notice of each {@link Fault}. {@code RESULTS.md} describes the method.
 *
 * <p>The faults of members share one cluster, which recovers between them. Those of the network share another, because a proxy adds
 * latency, and accepts connections for a dead member.
 */
record FailureBenchmark(Pattern only, Duration warmUp, Path workDir, FailureReport report) {
    private static final Duration REQUEST_INTERVAL = Duration.ofMillis(25);
    private static final Duration NARROW_LINK_DELAY = Duration.ofMillis(10);
    private static final int LEARNER_TIMEOUT_SECONDS = 90;
    private static final int WARM_UP_CLIENTS = 16;
    private static final int LEASE_SECONDS = 5;
    private static final int VALUE_BYTES = 256;

    /** Large enough to fill the buffers in front of a store that hangs. */
    private static final int LARGE_VALUE_BYTES = 50_000;

    /** Runs one round on ZooKeeper. */
    void runZooKeeper() throws Exception {
        var faults = Fault.select(only, Kind.DEAD, Kind.SILENT);
        if (faults.isEmpty()) return;
        try (var cluster = new ZooKeeperCluster(workDir)) {
            measureMembers(faults, cluster, new FaultInjector(workDir));
        }
    }

    /** Runs one round on actd or etcd. */
    void run(String name, String launcher, List<String> flags) throws Exception {
        var ofMembers = Fault.select(only, Kind.DEAD, Kind.SILENT, Kind.SLOW, Kind.HANGING);
        if (!ofMembers.isEmpty()) {
            try (var server = new ServerUnderTest(name, Cluster.SIZE, false, workDir)) {
                var injector = new FaultInjector(server.newDirectory());
                var command =
                        Fault.select(only, Kind.HANGING).isEmpty() ? List.of(launcher) : injector.preloading(launcher);
                measureMembers(ofMembers, new GrpcCluster(server.start(member -> command, flags)), injector);
            }
        }
        var link = new TcpProxy.Link();
        var ofNetwork = Fault.select(only, Kind.BURST, Kind.LARGE_PUT);
        if (!ofNetwork.isEmpty()) {
            try (var server = new ServerUnderTest(name, Cluster.SIZE, false, workDir)) {
                var cluster = new GrpcCluster(server.connectThrough(link).start(launcher, flags));
                warmUp(cluster, warmUp);
                for (var fault : ofNetwork) report.add(fault, name, measurePuts(fault, cluster, link));
            }
        }
        for (var fault : Fault.select(only, Kind.LEARNER)) {
            try (var server = new ServerUnderTest(name, 1, false, workDir)) {
                server.connectThrough(link).start(launcher, flags);
                report.add(fault, name, measureLearner(server, launcher, link));
            }
        }
    }

    private void measureMembers(List<Fault> faults, Cluster cluster, FaultInjector injector) throws Exception {
        var nextWarmUp = warmUp;
        for (var fault : faults) {
            warmUp(cluster, nextWarmUp);
            report.add(fault, cluster.name(), measureMember(fault, cluster, injector));
            nextWarmUp = warmUp.dividedBy(fault.kind() == Kind.DEAD ? 2 : 10); // a restarted member is cold
        }
    }

    /** Waits until all members serve, and then keeps them busy. */
    private static void warmUp(Cluster cluster, Duration duration) {
        IntStream.range(0, Cluster.SIZE).forEach(cluster::awaitServing);
        var clients =
                IntStream.range(0, Cluster.SIZE).mapToObj(cluster::connect).toList();
        long endNanos = System.nanoTime() + duration.toNanos();
        concurrently(WARM_UP_CLIENTS, () -> {
            while (System.nanoTime() - endNanos < 0) {
                for (var client : clients) {
                    client.write(randomBytes(VALUE_BYTES));
                    client.read();
                }
            }
        });
        clients.forEach(Cluster.Client::close);
    }

    private static MemberResult measureMember(Fault fault, Cluster cluster, FaultInjector injector) throws Exception {
        int faulty = fault.member(cluster);
        var healthy = List.of((faulty + 1) % Cluster.SIZE, (faulty + 2) % Cluster.SIZE);
        long term = cluster.term(healthy.getFirst());
        boolean hangs = fault.kind() == Kind.HANGING;
        var clients = new ArrayList<Cluster.Client>();
        var load = new OpenLoop(fault.kind().seconds);
        for (int member : healthy) {
            var client = cluster.connect(member);
            clients.add(client);
            client.read(); // opens the connection
            load.repeat(
                    member,
                    Calls.Type.WRITE,
                    REQUEST_INTERVAL,
                    () -> client.write(randomBytes(hangs ? LARGE_VALUE_BYTES : VALUE_BYTES)));
            load.repeat(member, Calls.Type.READ, REQUEST_INTERVAL, client::read);
            if (hangs && client instanceof GrpcCluster.GrpcClient leases) {
                long lease = leases.grantLease(LEASE_SECONDS);
                load.repeat(member, Calls.Type.KEEP_ALIVE, Duration.ofSeconds(1), () -> leases.renew(lease));
            }
        }
        load.awaitFault();
        try (var injected = injector.inject(fault.kind(), cluster, faulty)) {
            var calls = load.finish();
            boolean live = hangs && cluster instanceof GrpcCluster grpc && grpc.isLive(faulty);
            return new MemberResult(calls, cluster.term(healthy.getFirst()) - term, live);
        } finally {
            clients.forEach(Cluster.Client::close);
        }
    }

    private static NetworkResult measurePuts(Fault fault, GrpcCluster cluster, TcpProxy.Link link) {
        boolean burst = fault.kind() == Kind.BURST;
        long term = cluster.server().term();
        if (burst) link.shape(Duration.ofMillis(90), 0);
        else link.shape(NARROW_LINK_DELAY, 5_000_000);
        try (var client = cluster.connect(fault.member(cluster))) {
            long quietUntilNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(burst ? 3 : 1);
            while (System.nanoTime() - quietUntilNanos < 0)
                OpenLoop.fails(() -> client.write(randomBytes(VALUE_BYTES)));
            long bytes = link.bytes();
            long startNanos = System.nanoTime();
            int failed =
                    concurrently(burst ? 1000 : 1, () -> client.write(randomBytes(burst ? VALUE_BYTES : 1_200_000)));
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            // The bytes include those that the slower follower still needs.
            link.shape(Duration.ZERO, 0);
            IntStream.range(0, Cluster.SIZE).forEach(cluster::awaitServing);
            return new NetworkResult(
                    failed, seconds, link.bytes() - bytes, cluster.server().term() - term);
        }
    }

    private static NetworkResult measureLearner(ServerUnderTest server, String launcher, TcpProxy.Link link)
            throws Exception {
        var cluster = new GrpcCluster(server);
        try (var client = cluster.connect(0)) {
            for (int key = 0; key < 300; key++) client.put("key" + key, randomBytes(10_000));
        }
        link.shape(NARROW_LINK_DELAY, 1_000_000);
        long term = cluster.term(0);
        long bytes = link.bytes();
        long startNanos = System.nanoTime();
        int failed = 0;
        try {
            CompletableFuture.runAsync(() -> server.addLearner(List.of(launcher)), Thread::startVirtualThread)
                    .get(LEARNER_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            failed = 1; // the thread ends when the members are killed
        }
        return new NetworkResult(
                failed, (System.nanoTime() - startNanos) / 1e9, link.bytes() - bytes, cluster.term(0) - term);
    }

    /** Sends a request many times at once, and returns how many failed. */
    private static int concurrently(int count, OpenLoop.Request request) {
        var failed = new AtomicInteger();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < count; i++) {
                threads.execute(() -> {
                    if (OpenLoop.fails(request)) failed.incrementAndGet();
                });
            }
        }
        return failed.get();
    }

    /** Random values do not compress. */
    private static byte[] randomBytes(int length) {
        var bytes = new byte[length];
        ThreadLocalRandom.current().nextBytes(bytes);
        return bytes;
    }
}
