package io.actd.bench;

import io.actd.client.Op;
import io.actd.client.Store;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.options.GetOption;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/** Compares actd's Java client with jetcd on one server. */
final class ClientComparison {
    private static final int KEYS = 1_000;
    private static final String VALUE = "v".repeat(256);
    private static final int MAX_SAMPLES = 4_000_000;

    /** A request of one of the clients, in its asynchronous and its blocking form. */
    private interface ClientOperation {
        CompletionStage<?> begin(int number);

        void await(int number) throws Exception;
    }

    private record Row(String name, ClientOperation ours, ClientOperation theirs, int inFlight) {}

    private final int seconds;
    private final int rounds;
    private final int warmUpSeconds;
    private final Pattern only;

    /** @param only names of the rows to measure */
    ClientComparison(int seconds, int rounds, int warmUpSeconds, Pattern only) {
        this.only = only;
        this.seconds = seconds;
        this.rounds = rounds;
        this.warmUpSeconds = warmUpSeconds;
    }

    private static String key(int number) {
        return "c" + (1_000_000 + number % KEYS);
    }

    private record OurPut(Store store) implements ClientOperation {
        @Override
        public CompletionStage<?> begin(int number) {
            return store.async().put(key(number), VALUE);
        }

        @Override
        public void await(int number) {
            store.put(key(number), VALUE);
        }
    }

    private record OurGet(Store store) implements ClientOperation {
        @Override
        public CompletionStage<?> begin(int number) {
            return store.async().get(key(number));
        }

        @Override
        public void await(int number) {
            if (store.get(key(number)).isEmpty()) throw new IllegalStateException("a key is missing");
        }
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    private record JetcdPut(KV kv) implements ClientOperation {
        @Override
        public CompletionStage<?> begin(int number) {
            return kv.put(bytes(key(number)), bytes(VALUE));
        }

        @Override
        public void await(int number) throws Exception {
            kv.put(bytes(key(number)), bytes(VALUE)).get();
        }
    }

    private record JetcdGet(KV kv) implements ClientOperation {
        @Override
        public CompletionStage<?> begin(int number) {
            return kv.get(bytes(key(number)), GetOption.DEFAULT);
        }

        @Override
        public void await(int number) throws Exception {
            kv.get(bytes(key(number))).get();
        }
    }

    /** Prints a table of medians. */
    void compare(ServerUnderTest target, PrintStream out) throws Exception {
        String url = "http://127.0.0.1:" + target.leaderPort();
        try (var store = Store.connect(url);
                var jetcd = io.etcd.jetcd.Client.builder().endpoints(url).build()) {
            for (int i = 0; i < KEYS; i++) store.put(Op.put(key(i), VALUE));
            var kv = jetcd.getKVClient();
            var rows = new ArrayList<Row>();
            for (int inFlight : new int[] {1_000, 100, 1}) {
                String load = inFlight == 1 ? ", one thread" : ", " + inFlight + " in flight";
                rows.add(new Row("Put" + load, new OurPut(store), new JetcdPut(kv), inFlight));
                rows.add(new Row("Get" + load, new OurGet(store), new JetcdGet(kv), inFlight));
            }
            rows.removeIf(row -> !only.matcher(row.name).find());
            out.println("| of " + target.name
                    + " | actd's client /s | jetcd /s | ratio | p50 µs | p99 µs | client CPU µs/op | failed |");
            out.println("|---|--:|--:|--:|--:|--:|--:|--:|");
            for (var row : rows) {
                int share = Math.max(1, warmUpSeconds / rows.size() / 2);
                run(row.ours, row.inFlight, share);
                run(row.theirs, row.inFlight, share);
            }
            for (var row : rows) print(row, out);
        }
    }

    private void print(Row row, PrintStream out) throws Exception {
        var ours = new ArrayList<Sample>();
        var theirs = new ArrayList<Sample>();
        for (int round = 0; round < rounds; round++) {
            if (round % 2 == 0) ours.add(run(row.ours, row.inFlight, seconds));
            theirs.add(run(row.theirs, row.inFlight, seconds));
            if (round % 2 == 1) ours.add(run(row.ours, row.inFlight, seconds));
        }
        var our = Sample.median(ours);
        var their = Sample.median(theirs);
        out.printf(
                Locale.ROOT,
                "| %s | %.0f | %.0f | **%.2f** | %.0f / %.0f | %.0f / %.0f | %.1f / %.1f | %d / %d |%n",
                row.name,
                our.perSecond(),
                their.perSecond(),
                our.perSecond() / their.perSecond(),
                our.p50Micros(),
                their.p50Micros(),
                our.p99Micros(),
                their.p99Micros(),
                our.cpuMicrosPerOp(),
                their.cpuMicrosPerOp(),
                our.failed(),
                their.failed());
    }

    private static Sample run(ClientOperation client, int inFlight, int seconds) throws Exception {
        var run = new Run(client, System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds), inFlight);
        double cpuBefore = cpuSeconds();
        long startNanos = System.nanoTime();
        if (inFlight == 1) run.runSequentially();
        else run.runConcurrently();
        double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
        return Sample.of(
                Arrays.copyOf(run.micros, Math.min(run.done.get(), run.micros.length)),
                elapsedSeconds,
                cpuSeconds() - cpuBefore,
                0,
                run.failed.get());
    }

    /** The CPU time of this process, in which the clients run. */
    private static double cpuSeconds() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos() / 1e9;
    }

    private static final class Run {
        private final ClientOperation client;
        private final long until;
        private final int inFlight;
        private final CountDownLatch finished;
        private final AtomicInteger numbers = new AtomicInteger();
        private final AtomicInteger done = new AtomicInteger();
        private final AtomicInteger failed = new AtomicInteger();
        private final long[] micros = new long[MAX_SAMPLES];

        Run(ClientOperation client, long until, int inFlight) {
            this.client = client;
            this.until = until;
            this.inFlight = inFlight;
            this.finished = new CountDownLatch(inFlight);
        }

        void runSequentially() throws Exception {
            for (long startNanos = System.nanoTime(); startNanos < until; startNanos = System.nanoTime()) {
                client.await(numbers.getAndIncrement());
                recordLatency(startNanos);
            }
        }

        void runConcurrently() throws InterruptedException {
            for (int i = 0; i < inFlight; i++) next();
            finished.await();
        }

        private void next() {
            long startNanos = System.nanoTime();
            if (startNanos >= until) {
                finished.countDown();
                return;
            }
            client.begin(numbers.getAndIncrement()).whenComplete((response, failure) -> {
                if (failure == null) recordLatency(startNanos);
                else failed.incrementAndGet();
                next();
            });
        }

        private void recordLatency(long startNanos) {
            int at = done.getAndIncrement();
            if (at < micros.length) micros[at] = (System.nanoTime() - startNanos) / 1000;
        }
    }
}
