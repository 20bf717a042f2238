package io.actd.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;

/** New members, with empty data directories. */
record StartBenchmark(ServerUnderTest.Starter actd, ServerUnderTest.Starter etcd) {
    static final String ORDINARY_LOAD = "240 requests a second";

    private static final int CONNECTIONS = 50;

    /** The means of the time until one member accepts a Put, and of its RSS after {@code seconds} without requests. */
    Table idleMember(int rounds, int seconds) throws IOException, InterruptedException {
        var our = new Starts();
        var their = new Starts();
        boolean cached = false;
        for (int round = 0; round < rounds; round++) {
            try (var ours = actd.start(1)) {
                ours.usage().awaitIdle();
                try (var theirs = etcd.start(1)) {
                    Thread.sleep(Duration.ofSeconds(seconds));
                    our.add(ours);
                    their.add(theirs);
                    cached = ours.usesAotCache();
                }
            }
        }
        return Table.of(
                List.of("one member", "ms until it serves", "idle RSS MiB", "measured"),
                List.of(
                        cached ? "with an AOT cache" : "without an AOT cache",
                        Comparison.cell(our.millis.getAverage(), their.millis.getAverage()),
                        Comparison.cell(our.residentMib.getAverage(), their.residentMib.getAverage()),
                        Comparison.dated(
                                rounds + (rounds == 1 ? " start" : " starts") + ", idle for " + seconds + " s")));
    }

    /**
     * The CPU time of three members without requests. Both clusters run at once, and are measured in their second
     * period of {@code seconds}.
     */
    Table idleCluster(int seconds) throws IOException, InterruptedException {
        try (var ours = actd.start(3);
                var theirs = etcd.start(3)) {
            Thread.sleep(Duration.ofSeconds(seconds));
            var our = ours.usage();
            var their = theirs.usage();
            Thread.sleep(Duration.ofSeconds(seconds));
            double millisPerSecond = 1000.0 / seconds;
            return Table.of(
                    List.of("three members", "CPU ms/s", "RSS MiB", "measured"),
                    List.of(
                            "idle",
                            Comparison.cell(
                                    our.totals().cpuSeconds() * millisPerSecond,
                                    their.totals().cpuSeconds() * millisPerSecond),
                            Comparison.cell((double) our.residentMib(), (double) their.residentMib()),
                            Comparison.dated(seconds + " s after " + seconds + " s")));
        }
    }

    private static final class Starts {
        final LongSummaryStatistics millis = new LongSummaryStatistics();
        final LongSummaryStatistics residentMib = new LongSummaryStatistics();

        void add(ServerUnderTest target) throws IOException {
            millis.accept(target.startMillis());
            residentMib.accept(target.usage().residentMib());
        }
    }

    /** The everyday requests of a Kubernetes API server on three members, in their second period of {@code seconds}. */
    Table ordinaryLoad(int seconds) throws IOException, InterruptedException {
        var conditions = seconds + " s after " + seconds + " s";
        return new Comparison(ORDINARY_LOAD, ordinary(actd, seconds), ordinary(etcd, seconds), conditions).table();
    }

    private static Sample ordinary(ServerUnderTest.Starter starter, int seconds)
            throws IOException, InterruptedException {
        try (var target = starter.start(3)) {
            run(target, "prepare", seconds);
            run(target, "ordinary", seconds);
            return run(target, "ordinary", seconds);
        }
    }

    /** Puts on three members, from the moment when all serve. */
    Table firstPuts(int seconds) throws IOException, InterruptedException {
        return new Comparison("Put, 500 clients", puts(actd, seconds), puts(etcd, seconds), seconds + " s").table();
    }

    private static Sample puts(ServerUnderTest.Starter starter, int seconds) throws IOException, InterruptedException {
        try (var target = starter.start(3)) {
            return run(target, "puts", seconds);
        }
    }

    private static Sample run(ServerUnderTest target, String workload, int seconds)
            throws IOException, InterruptedException {
        var generator = KubernetesBenchmark.startGenerator(
                target, ServerUnderTest.Members.ALL, workload, CONNECTIONS, "-seconds=" + seconds);
        return KubernetesBenchmark.measure(generator, target, false).print(workload, target.name);
    }
}
