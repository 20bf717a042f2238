package io.actd.multijvm.measure;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.ConcurrentLoad;
import io.actd.multijvm.load.ManyWatchers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Unmatched;

/**
 * Measures how many watchers that stop reading slow down puts and the other watchers of a cluster of three.
 */
@Command(
        name = "multi-jvm-tests/scripts/measure-watchers",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures how watchers that stop reading slow down puts and the other watchers.",
            "All other arguments are flags for the members. TARGET=etcd in the environment measures etcd."
        })
public final class WatchersRun implements Runnable {
    private static final Duration USUAL = Duration.ofSeconds(30);
    private static final int BURSTS = 5;
    private static final int PUTS = 10_000;
    private static final int VALUE_BYTES = 100;
    private static final double MAX_LAG_MILLIS = 100;
    private static final double MIN_THROUGHPUT_RATIO = 0.9;

    @Option(names = "--watchers", paramLabel = "N", description = "all watchers (default: ${DEFAULT-VALUE})")
    private int watchers = 10_000;

    @Option(
            names = "--stopping",
            paramLabel = "N",
            description = "watchers that stop reading (default: ${DEFAULT-VALUE})")
    private int stopping = 1_000;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            description = "how long they do not read (default: ${DEFAULT-VALUE})")
    private int seconds = 120;

    @Unmatched
    private List<String> memberFlags = new ArrayList<>();

    private WatchersRun() {}

    /** See {@code --help}. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new WatchersRun()).execute(args));
    }

    @Override
    public void run() {
        try (FaultCluster cluster = new FaultCluster().direct().start(3, memberFlags.toArray(String[]::new));
                ManyWatchers load = new ManyWatchers(cluster.members(), watchers, stopping)) {
            measurePutRate(cluster); // warms up the JVMs
            measurePutRate(cluster);
            load.putFor(USUAL);
            System.out.println("everybody reads: " + LatencySeries.ofNanos(load.takeLags()));
            double usual = measurePutRate(cluster);
            load.stopReading();
            load.putFor(Duration.ofSeconds(seconds));
            LatencySeries lags = LatencySeries.ofNanos(load.takeLags());
            System.out.println(stopping + " do not: " + lags);
            double meanwhile = measurePutRate(cluster);
            System.out.printf(
                    Locale.ROOT,
                    "puts a second before %.0f, meanwhile %.0f: %.2f%n",
                    usual,
                    meanwhile,
                    meanwhile / usual);
            long startNanos = System.nanoTime();
            load.resumeReading();
            System.out.printf(
                    Locale.ROOT, "all watchers caught up after %.1f s%n", (System.nanoTime() - startNanos) / 1e9);
            load.problems().stream().limit(10).forEach(System.out::println);
            boolean targetMet = load.problems().isEmpty()
                    && lags.at(0.99) <= MAX_LAG_MILLIS
                    && meanwhile / usual >= MIN_THROUGHPUT_RATIO;
            System.out.println(targetMet ? "target met" : "target missed");
        }
    }

    /** Puts keys without watchers in several series; returns the median of the puts a second. */
    private static double measurePutRate(FaultCluster cluster) {
        double[] rates = new double[BURSTS];
        for (int i = 0; i < BURSTS; i++) {
            long startNanos = System.nanoTime();
            ConcurrentLoad.fill(cluster.leader(), PUTS, VALUE_BYTES);
            rates[i] = PUTS * 1e9 / (System.nanoTime() - startNanos);
        }
        Arrays.sort(rates);
        return rates[BURSTS / 2];
    }
}
