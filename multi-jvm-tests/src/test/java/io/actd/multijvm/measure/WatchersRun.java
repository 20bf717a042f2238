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
    private static final int FLOODS = 5;
    private static final int PUTS = 10_000;
    private static final int VALUE_BYTES = 100;
    private static final double LONGEST_LAG_MILLIS = 100;
    private static final double LEAST_PACE = 0.9;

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
                ManyWatchers crowd = new ManyWatchers(cluster.members(), watchers, stopping)) {
            flood(cluster); // warms up the JVMs
            flood(cluster);
            crowd.putFor(USUAL);
            System.out.println("everybody reads: " + LatencySeries.ofNanos(crowd.takeLags()));
            double usual = flood(cluster);
            crowd.stopReading();
            crowd.putFor(Duration.ofSeconds(seconds));
            LatencySeries lags = LatencySeries.ofNanos(crowd.takeLags());
            System.out.println(stopping + " do not: " + lags);
            double meanwhile = flood(cluster);
            System.out.printf(
                    Locale.ROOT,
                    "puts a second before %.0f, meanwhile %.0f: %.2f%n",
                    usual,
                    meanwhile,
                    meanwhile / usual);
            long begun = System.nanoTime();
            crowd.readOn();
            System.out.printf(Locale.ROOT, "all watchers caught up after %.1f s%n", (System.nanoTime() - begun) / 1e9);
            crowd.problems().stream().limit(10).forEach(System.out::println);
            boolean asWanted = crowd.problems().isEmpty()
                    && lags.at(0.99) <= LONGEST_LAG_MILLIS
                    && meanwhile / usual >= LEAST_PACE;
            System.out.println(asWanted ? "target met" : "target missed");
        }
    }

    /** Puts keys without watchers in several series; returns the median of the puts a second. */
    private static double flood(FaultCluster cluster) {
        double[] paces = new double[FLOODS];
        for (int i = 0; i < FLOODS; i++) {
            long begun = System.nanoTime();
            ConcurrentLoad.fill(cluster.leader(), PUTS, VALUE_BYTES);
            paces[i] = PUTS * 1e9 / (System.nanoTime() - begun);
        }
        Arrays.sort(paces);
        return paces[FLOODS / 2];
    }
}
