package io.actd.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.actd.bench.ServerUnderTest.Members;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A modest victim beside each aggressor, on three members. Each is a process of {@code testing/bench/kubernetes-load},
 * so that the aggressor's scheduler and garbage collector do not delay the victim.
 *
 * @param only selects the aggressors by their workload, and "leases"
 */
record FairnessBenchmark(int warmUpSeconds, int seconds, Pattern only) {
    /** Longer than the TTL of the leases. */
    private static final int HOLD_SECONDS = 12;

    /** The large Puts are last, because they leave the stores busy. */
    static final List<Aggressor> AGGRESSORS = List.of(
            new Aggressor("none", "none", 1),
            new Aggressor("Puts of 256 B, 2 000 in flight", "small-puts", 50),
            new Aggressor("Kubernetes events, 2 000 in flight", "events", 1),
            new Aggressor("lists of 10 MB, 32 in flight", "lists", 32),
            new Aggressor("10 000 watches that catch up", "watches", 10),
            new Aggressor("undos of 1 000 keys, 8 in flight", "undo", 8),
            new Aggressor("new connections, 128 at a time", "connections", 128),
            new Aggressor("Puts of 1 MB, 32 in flight", "large-puts", 32));

    record Aggressor(String name, String workload, int connections) {}

    record Row(Sample victim, Sample aggressor, long elections) {}

    record Leases(long held, long lost) {}

    /** What was measured on one server. */
    record Results(Map<Aggressor, Row> rows, @Nullable Leases leases) {
        static final Results NONE = new Results(Map.of(), null);
    }

    Results run(ServerUnderTest.Starter starter) throws IOException, InterruptedException {
        try (var target = starter.start(3)) {
            var rows = new HashMap<Aggressor, Row>();
            for (var aggressor : AGGRESSORS) {
                boolean supported =
                        target.name.equals("actd") || !aggressor.workload().equals("undo");
                if (!supported || !only.matcher(aggressor.workload()).find()) continue;
                if (warmUpSeconds > 0) run(target, aggressor, warmUpSeconds);
                var row = run(target, aggressor, seconds);
                System.err.printf(
                        Locale.ROOT,
                        "%s: %s %.0f/s, victim p99 %.0f us%n",
                        aggressor.workload(),
                        target.name,
                        row.aggressor().perSecond(),
                        row.victim().p99Micros());
                rows.put(aggressor, row);
            }
            return new Results(rows, only.matcher("leases").find() ? holdLeases(target) : null);
        }
    }

    private static Row run(ServerUnderTest target, Aggressor aggressor, int runSeconds)
            throws IOException, InterruptedException {
        long term = target.term();
        var duration = "-seconds=" + runSeconds;
        // Kubernetes is its own victim: the same client and member, but another connection.
        boolean kubernetes = aggressor.workload().equals("events");
        var flood = start(
                target,
                kubernetes ? Members.LEADER : Members.ALL,
                aggressor.workload(),
                aggressor.connections(),
                duration);
        var victim = kubernetes
                ? start(target, Members.LEADER, "lease-objects", 1, duration)
                : start(target, Members.ALL, "victim", 3, duration, "-source=127.0.0.2");
        flood.getOutputStream().close();
        victim.getOutputStream().close();
        return new Row(sample(output(victim)), sample(output(flood)), target.term() - term);
    }

    private static Leases holdLeases(ServerUnderTest target) throws IOException, InterruptedException {
        target.usage().awaitIdle();
        var holder = start(target, Members.LEADER, "leases", 1, "-seconds=" + HOLD_SECONDS);
        holder.getOutputStream().close();
        var lines = output(holder);
        return new Leases(lines.size() - 1, sample(lines).failed());
    }

    /** Returns when the generator is ready. Closing its input starts the load. */
    private static Process start(
            ServerUnderTest target, Members members, String workload, int connections, String... options)
            throws IOException {
        var generator = KubernetesBenchmark.startGenerator(target, members, workload, connections, options);
        if (generator.inputReader(UTF_8).readLine() == null) {
            throw new IOException(workload + " failed on " + target.name);
        }
        return generator;
    }

    private static List<String> output(Process generator) throws IOException, InterruptedException {
        try (var output = generator.inputReader(UTF_8)) {
            var lines = output.lines().toList();
            if (generator.waitFor() != 0) throw new IOException("the load generator failed");
            return lines;
        }
    }

    private static Sample sample(List<String> lines) {
        return KubernetesBenchmark.parse(lines, ResourceUsage.Totals.NONE);
    }
}
