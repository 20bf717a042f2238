package io.actd.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;

/** New members, with empty data directories. */
record StartBenchmark(ServerUnderTest.Starter actd, ServerUnderTest.Starter etcd) {
    static final String ORDINARY_LOAD = "240 requests a second";
    static final String WARM_ORDINARY_LOAD = ORDINARY_LOAD + ", warm";

    /** How many periods of the same requests at full speed precede the warm state of a JVM. etcd gets one. */
    private static final int WARM_UP_PERIODS = 3;

    /** This workload also compacts, so that a fast machine does not reach the quota. */
    private static final String WARM_UP = "ordinary-warmup";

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
                        rounds + (rounds == 1 ? " start" : " starts") + ", idle for " + seconds + " s"));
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
                            seconds + " s after " + seconds + " s"));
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

    /**
     * Returns two rows for the everyday requests of a Kubernetes API server on three members: for their second period
     * of {@code seconds}, and for a period after a warm-up.
     */
    List<Table> ordinaryLoad(int seconds) throws IOException, InterruptedException {
        var ours = ordinary(actd, seconds);
        var theirs = ordinary(etcd, seconds);
        var early = seconds + " s after " + seconds + " s";
        var warm = seconds + " s after " + WARM_UP_PERIODS * seconds + " s at full speed";
        return List.of(
                new Comparison(ORDINARY_LOAD, ours.early(), theirs.early(), early).table(),
                new Comparison(WARM_ORDINARY_LOAD, ours.warm(), theirs.warm(), warm).table());
    }

    private record Periods(Sample early, Sample warm) {}

    private static Periods ordinary(ServerUnderTest.Starter starter, int seconds)
            throws IOException, InterruptedException {
        try (var target = starter.start(3)) {
            run(target, "prepare", seconds);
            run(target, "ordinary", seconds);
            var early = run(target, "ordinary", seconds);
            int periods = target.name.equals("etcd") ? 1 : WARM_UP_PERIODS;
            for (int i = 0; i < periods; i++) run(target, WARM_UP, seconds);
            run(target, "ordinary", Math.ceilDiv(seconds, 2)); // lets the background work of the warm-up end
            return new Periods(early, run(target, "ordinary", seconds));
        }
    }

    private static Sample run(ServerUnderTest target, String workload, int seconds)
            throws IOException, InterruptedException {
        var generator = KubernetesBenchmark.startGenerator(
                target,
                ServerUnderTest.Members.ALL,
                workload,
                CONNECTIONS,
                "-seconds=" + seconds,
                "-compact=" + workload.equals(WARM_UP));
        return KubernetesBenchmark.measure(generator, target, false).print(workload, target.name);
    }
}
