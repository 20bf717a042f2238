package io.actd.bench;

import static io.actd.bench.Workloads.HOT_GET;
import static io.actd.bench.Workloads.HOT_PUT;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.grpc.ClientCall;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/** Measures how long single tasks take. Each task gets new processes, and only one of the two servers runs at a time. */
final class TaskBenchmark {
    private interface Work {
        void run(ServerUnderTest target) throws Exception;
    }

    private record Task(String name, int members, Work work) {}

    private final List<Task> all = List.of(
            new Task(
                    "start",
                    1,
                    target -> record(target, "one member, from the start until a Put succeeds", target.startMillis())),
            new Task("cluster", 3, this::newCluster),
            new Task("connections", 1, this::connections),
            new Task("lists", 1, this::lists),
            new Task("watch", 1, this::resumedWatch),
            new Task("leases", 1, this::leases),
            new Task("locks", 1, this::lockWaiters),
            new Task("defragment", 1, this::defragment));

    /** The measured milliseconds, by row and by name of the server. */
    private final Map<String, Map<String, List<Double>>> rows = new LinkedHashMap<>();

    /** Prints a table of medians. */
    void compare(List<ServerUnderTest.Starter> servers, Pattern only, int rounds, PrintStream out) throws Exception {
        for (var task : all) {
            if (!only.matcher(task.name).find()) continue;
            for (int round = 0; round < rounds; round++) {
                for (var server : round % 2 == 0 ? servers : servers.reversed()) {
                    try (var target = server.start(task.members)) {
                        task.work.run(target);
                    }
                }
            }
        }
        out.println("| task | actd ms | etcd ms | ratio |");
        out.println("|---|--:|--:|--:|");
        rows.forEach((row, times) -> {
            double ours = median(times.getOrDefault("actd", List.of()));
            double theirs = median(times.getOrDefault("etcd", List.of()));
            out.printf(Locale.ROOT, "| %s | %.1f | %.1f | **%.2g** |%n", row, ours, theirs, ours / theirs);
        });
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    private void record(ServerUnderTest target, String row, double millis) {
        System.err.printf(Locale.ROOT, "%s: %s %.2f ms%n", row, target.name, millis);
        rows.computeIfAbsent(row, any -> new LinkedHashMap<>())
                .computeIfAbsent(target.name, any -> new ArrayList<>())
                .add(millis);
    }

    private static double millisSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e6;
    }

    private static double medianMillis(ServerUnderTest target, int times, Runnable operation) {
        var left = new AtomicInteger(times);
        return Workloads.repeat(target, () -> left.decrementAndGet() > 0, operation)
                        .p50Micros()
                / 1000;
    }

    private void newCluster(ServerUnderTest target) {
        record(target, "three members, from the start until a Put succeeds", target.startMillis());
        try (var client =
                target.client(target.ports(ServerUnderTest.Members.FOLLOWER).getFirst(), 1)) {
            record(
                    target,
                    "median of their first 300 Puts at a follower",
                    medianMillis(target, 300, () -> client.await(KVGrpc.getPutMethod(), HOT_PUT)));
        }
    }

    private void connections(ServerUnderTest target) throws Exception {
        Callable<Boolean> get = () -> target.callOnce(target.leaderPort(), KVGrpc.getRangeMethod(), HOT_GET)
                .isPresent();
        try (var threads = Executors.newFixedThreadPool(8)) {
            for (int batch = 0; batch <= 5; batch++) {
                long startNanos = System.nanoTime();
                for (var result : threads.invokeAll(Collections.nCopies(2000, get))) {
                    if (!result.get()) throw new IllegalStateException("a Get failed");
                }
                if (batch == 0) record(target, "2 000 connections, 8 at a time, one Get each", millisSince(startNanos));
                if (batch == 5) record(target, "the same after 10 000 connections", millisSince(startNanos));
            }
        }
    }

    private void lists(ServerUnderTest target) throws Exception {
        int keys = 400_000;
        int limit = 500;
        Workloads.fill(target, n -> Workloads.put("l", n), keys);
        Workloads.settle(target);
        try (var client = target.client(1)) {
            var page = Workloads.range("l").setLimit(limit).setRevision(Workloads.revision(target));
            long startNanos = System.nanoTime();
            for (int first = 0; first < keys; first += limit) {
                var response = client.await(
                        KVGrpc.getRangeMethod(),
                        page.setKey(Workloads.key("l", first)).build());
                if (response.getKvsCount() != limit) throw new IllegalStateException("keys are missing");
            }
            record(target, "a page of 500 in a list of 400 000 keys", millisSince(startNanos) * limit / keys);
            var last = Workloads.range("l")
                    .setKey(Workloads.key("l", keys / 2))
                    .setLimit(10)
                    .setSortOrder(RangeRequest.SortOrder.DESCEND)
                    .build();
            record(
                    target,
                    "the last 10 of 200 000 keys, descending",
                    medianMillis(target, 5, () -> client.await(KVGrpc.getRangeMethod(), last)));
        }
    }

    private void resumedWatch(ServerUnderTest target) throws Exception {
        int revisions = 150_000;
        Workloads.load(target, "w", revisions);
        var keys = Workloads.range("w");
        var watch = WatchCreateRequest.newBuilder()
                .setKey(keys.getKey())
                .setRangeEnd(keys.getRangeEnd())
                .setStartRevision(1);
        var missing = new AtomicInteger(revisions);
        var caughtUp = new CompletableFuture<Void>();
        try (var client = target.client(1)) {
            long startNanos = System.nanoTime();
            var call = client.open(0, WatchGrpc.getWatchMethod(), new ClientCall.Listener<>() {
                @Override
                public void onMessage(WatchResponse message) {
                    if (missing.addAndGet(-message.getEventsCount()) <= 0) caughtUp.complete(null);
                }
            });
            call.sendMessage(WatchRequest.newBuilder().setCreateRequest(watch).build());
            caughtUp.get(10, TimeUnit.MINUTES);
            record(target, "a watch catches up on 150 000 revisions", millisSince(startNanos));
        }
    }

    private void leases(ServerUnderTest target) throws Exception {
        int leases = 30_000;
        int ttlSeconds = 10;
        grant(target, leases, ttlSeconds);
        long granted = System.nanoTime();
        Workloads.fill(
                target, n -> Workloads.put("e", n).toBuilder().setLease(n + 1).build(), leases);
        awaitCount(target, Workloads.range("e"), 0);
        record(target, "30 000 leases expire: the last key is late by", millisSince(granted) - ttlSeconds * 1000);
    }

    /** Grants the leases with the ids 1 to {@code count}. */
    private static void grant(ServerUnderTest target, int count, int ttlSeconds) throws InterruptedException {
        Workloads.sendAll(
                target,
                LeaseGrpc.getLeaseGrantMethod(),
                n -> LeaseGrantRequest.newBuilder()
                        .setID(n + 1)
                        .setTTL(ttlSeconds)
                        .build(),
                count,
                200);
    }

    private static void awaitCount(ServerUnderTest target, RangeRequest.Builder keys, int count) {
        long startNanos = System.nanoTime();
        try (var client = target.client(1)) {
            while (client.await(KVGrpc.getRangeMethod(), keys.setCountOnly(true).build())
                            .getCount()
                    != count) {
                if (millisSince(startNanos) > 600_000)
                    throw new IllegalStateException("there are never " + count + " keys");
                ServerUnderTest.pause(20);
            }
        }
    }

    private void lockWaiters(ServerUnderTest target) throws Exception {
        int callers = 10_000;
        var puts = H2Load.grpc("puts", HOT_PUT, ServerUnderTest.Members.LEADER, 10, 10);
        grant(target, callers, 3600);
        puts.run(target, 12);
        record(target, "10 000 Puts, 100 in flight", 1e7 / puts.run(target, 4).perSecond());
        var lock = LockRequest.newBuilder().setName(ByteString.copyFromUtf8("q"));
        var queue = RangeRequest.newBuilder().setKey(lock.getName()).setRangeEnd(ByteString.copyFromUtf8("r"));
        try (var client = target.client(4)) {
            for (int caller = 1; caller <= callers; caller++) {
                client.send(
                        caller, LockGrpc.getLockMethod(), lock.setLease(caller).build(), (response, status) -> {});
                // etcd reads the whole queue for each caller, and would run out of memory with all of them at once.
                if (caller % 100 == 0) awaitCount(target, queue, caller);
            }
            puts.run(target, 6);
            record(
                    target,
                    "the same while 10 000 callers wait for a lock",
                    1e7 / puts.run(target, 4).perSecond());
        }
    }

    private void defragment(ServerUnderTest target) throws Exception {
        for (int i = 0; i < 2; i++) Workloads.fill(target, n -> Workloads.put("f", n), 200_000);
        // h2load sends the Puts: a client in this JVM would add its own pauses.
        var puts = H2Load.grpc("puts", HOT_PUT, ServerUnderTest.Members.LEADER, 1, 1);
        try (var operator = target.client(1)) {
            operator.connect(0);
            puts.run(target, 8);
            record(
                    target,
                    "the slowest Put of one client in two seconds",
                    puts.run(target, 2).maxMicros() / 1000);
            Workloads.compact(target);
            var done = CompletableFuture.runAsync(
                    () -> operator.await(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance()),
                    CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS));
            double slowest = 0;
            do slowest = Math.max(slowest, puts.run(target, 2).maxMicros());
            while (!done.isDone());
            record(target, "the slowest Put during Defragment of 200 000 keys", slowest / 1000);
            done.join();
        }
    }
}
