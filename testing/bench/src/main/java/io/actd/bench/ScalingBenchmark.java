package io.actd.bench;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.ClientCall;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.regex.Pattern;

/**
 * Measures how the cost of Puts grows with keys, connections, watches and the size of values. One member runs at a time, with 100
 * Puts in flight. Keys have 30 bytes; values have 64 random bytes unless their size is what grows.
 *
 * @param seconds length of each measurement
 * @param warmUpSeconds load on a new process before it is measured
 */
record ScalingBenchmark(int seconds, int warmUpSeconds) {
    private static final List<String> METRICS = List.of("Puts a second", "p99 ms", "RSS MiB", "restart ms");
    private static final String PREFIX = "/registry/pods/default/";
    private static final int IN_FLIGHT = 100;
    private static final int KEYS = 10_000;
    private static final int WATCHES_PER_STREAM = 100;
    private static final ByteString VALUE = random(64);

    private interface Step {
        Sample measure(ServerUnderTest target, int size) throws Exception;
    }

    /** @param stored whether the size is the number of keys in the store */
    private record Axis(String name, List<Integer> sizes, boolean stored, Step step) {}

    /** Prints a table and writes its chart as SVG. */
    void compare(
            ServerUnderTest.Starter actd, ServerUnderTest.Starter etcd, Pattern only, Path chartFile, PrintStream out)
            throws Exception {
        var axes = List.of(
                new Axis("keys", List.of(10_000, 100_000, 1_000_000, 10_000_000), true, this::keys),
                new Axis("connections", List.of(1, 100, 1000, 10_000), false, this::connections),
                new Axis("watches", List.of(1, 1000, 10_000, 100_000), false, this::watches),
                new Axis("bytes in a value", List.of(64, 1 << 10, 32 << 10, 1 << 20), false, this::values));
        var chart = new Chart(METRICS);
        out.println("| actd / etcd | " + String.join(" | ", METRICS) + " |");
        out.println("|---" + "|--:".repeat(METRICS.size()) + "|");
        for (var axis : axes) {
            if (!only.matcher(axis.name).find()) continue;
            var ours = measure(actd, axis);
            var theirs = measure(etcd, axis);
            chart.addRow(axis.name, axis.sizes, ours, theirs);
            for (int step = 0; step < axis.sizes.size(); step++) {
                out.printf(Locale.ROOT, "| %s: %d |", axis.name, axis.sizes.get(step));
                for (int metric = 0; metric < ours.get(step).size(); metric++) {
                    out.printf(
                            Locale.ROOT,
                            " %.0f / %.0f |",
                            ours.get(step).get(metric),
                            theirs.get(step).get(metric));
                }
                out.println();
            }
        }
        Files.writeString(chartFile, chart.svg());
    }

    /** The {@link #METRICS} for each size. */
    private List<List<Double>> measure(ServerUnderTest.Starter server, Axis axis) throws Exception {
        var steps = new ArrayList<List<Double>>();
        try (var target = server.start(1)) {
            int before = 0;
            for (int size : axis.sizes) {
                if (axis.stored) grow(target, before, size);
                if (axis.stored || before == 0) puts(n -> put(n % KEYS, VALUE)).run(target, warmUpSeconds);
                var sample = axis.step.measure(target, size);
                var metrics = new ArrayList<>(
                        List.of(sample.perSecond(), sample.p99Micros() / 1000, (double) sample.residentMib()));
                if (axis.stored) metrics.add(target.startMillis());
                System.err.println(
                        target.name + ", " + size + " " + axis.name + ": " + metrics + ", failed " + sample.failed());
                steps.add(metrics);
                before = size;
            }
        }
        return steps;
    }

    /** Adds keys, and restarts the member with them. */
    private static void grow(ServerUnderTest target, int before, int size) throws Exception {
        Workloads.compact(target); // else the faster server would restart with the longer history
        Workloads.fill(target, n -> put(before + n, VALUE), size - before);
        target.restart();
    }

    private Sample keys(ServerUnderTest target, int size) throws Exception {
        return puts(n -> put(scattered(n, size), VALUE)).run(target, seconds);
    }

    /** The connections are used round-robin. */
    private Sample connections(ServerUnderTest target, int size) throws Exception {
        return new ClosedLoop<>("", KVGrpc.getPutMethod(), n -> put(n % KEYS, VALUE), size, IN_FLIGHT)
                .run(target, seconds);
    }

    /** Each watch has its own key, so each Put makes one event. */
    private Sample watches(ServerUnderTest target, int size) throws Exception {
        var created = new CountDownLatch(size);
        try (var client = target.client(4)) {
            for (int first = 0; first < size; first += WATCHES_PER_STREAM) {
                var call = client.open(
                        first / WATCHES_PER_STREAM, WatchGrpc.getWatchMethod(), new ClientCall.Listener<>() {
                            @Override
                            public void onMessage(WatchResponse message) {
                                if (message.getCreated() && !message.getCanceled()) created.countDown();
                            }
                        });
                for (int n = first; n < Math.min(size, first + WATCHES_PER_STREAM); n++) {
                    var watch = WatchCreateRequest.newBuilder().setKey(Workloads.key(PREFIX, n));
                    call.sendMessage(
                            WatchRequest.newBuilder().setCreateRequest(watch).build());
                }
            }
            if (!created.await(2, TimeUnit.MINUTES)) throw new IllegalStateException("watches were not created");
            return puts(n -> put(scattered(n, size), VALUE)).run(target, seconds);
        }
    }

    private Sample values(ServerUnderTest target, int size) throws Exception {
        var value = random(size);
        return puts(n -> put(n % KEYS, value)).run(target, seconds);
    }

    private static Workload puts(LongFunction<PutRequest> puts) {
        return new ClosedLoop<>("", KVGrpc.getPutMethod(), puts, 4, IN_FLIGHT);
    }

    private static long scattered(long n, int keys) {
        return n * 1_000_003 % keys;
    }

    private static PutRequest put(long n, ByteString value) {
        return PutRequest.newBuilder()
                .setKey(Workloads.key(PREFIX, n))
                .setValue(value)
                .build();
    }

    private static ByteString random(int length) {
        var bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}
