import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;

/** Runs the same entities on actd's plugins and on pekko-persistence-jdbc, in turns, and prints the medians. Start it with ./run. */
public final class JournalBench {
    static final int WARM_UP_ROUNDS = 3;
    private static final String RECOVERY = "Recovery of 10 000 events, ms";

    /**
     * The arguments are actd's URL or "embedded", PostgreSQL's JDBC URL, the number of rounds, the seconds of each measurement, and a
     * regular expression that selects the rows. The system property "servers" has the process IDs of the servers.
     */
    public static void main(String[] args) {
        try {
            var actd = Side.start("actd", "actd.snapshot", args[0].equals("embedded") ? """
                    include required(classpath("actd-embedded.conf"))
                    include required(classpath("actd-embedded-temporary.conf"))
                    actd.embedded.flags.auto-compaction-retention = 1m
                    """ : """
                    pekko.persistence { journal.plugin = actd.journal, state.plugin = actd.state }
                    actd.endpoints = ["%s"]
                    """.formatted(args[0]));
            // Everything else has the plugins' defaults. For JDBC, that is 20 connections, and 8 parallel batches of up to 400 rows.
            var jdbc = Side.start("jdbc", "jdbc-snapshot-store", """
                    pekko.persistence { journal.plugin = jdbc-journal, state.plugin = jdbc-durable-state-store }
                    slick.profile = "slick.jdbc.PostgresProfile$"
                    slick.db { url = "%s", driver = org.postgresql.Driver, numThreads = 20, maxConnections = 20 }
                    jdbc-journal.slick = ${slick}
                    jdbc-read-journal.slick = ${slick}
                    jdbc-snapshot-store.slick = ${slick}
                    jdbc-durable-state-store.slick = ${slick}
                    pekko.projection.jdbc.dialect = postgres-dialect
                    pekko.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 10
                    """.formatted(args[1]));
            join(SchemaUtils.createIfNotExists(jdbc.system()).toCompletableFuture());
            int rounds = Integer.parseInt(args[2]);
            int seconds = Integer.parseInt(args[3]);
            var selected = Pattern.compile(args[4]).asPredicate();
            var sides = List.of(actd, jdbc);
            if (selected.test(ProjectionBench.ROW)) sides.forEach(Side::writeBacklog);
            compare(sides, selected, rounds, seconds);
            // JDBC's read journal keeps polling once it has started, which would slow down the writes.
            if (selected.test(ProjectionBench.ROW)) {
                ProjectionBench.compare(Adapter.toTyped(actd.system()), Adapter.toTyped(jdbc.system()), args[1], rounds, seconds);
            }
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void compare(List<Side> sides, Predicate<String> selected, int rounds, int seconds) {
        if (selected.test(RECOVERY)) sides.forEach(Side::writeLongEntity);
        var results = new LinkedHashMap<String, Map<Side, List<Double>>>();
        for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
            for (var side : round % 2 == 0 ? sides : sides.reversed()) {
                var row = measure(side, selected, round, seconds);
                if (round < 0) continue;
                row.forEach((name, value) -> results.computeIfAbsent(name, absent -> new HashMap<>())
                        .computeIfAbsent(side, absent -> new ArrayList<>())
                        .add(value));
            }
        }
        System.out.println("\n| Median | actd | JDBC on PostgreSQL | Ratio |\n|---|--:|--:|--:|");
        results.forEach((name, values) -> {
            double actd = median(values.get(sides.get(0)));
            double jdbc = median(values.get(sides.get(1)));
            System.out.printf("| %s | %.0f | %.0f | %.2f |%n", name, actd, jdbc, actd / jdbc);
        });
    }

    /** Runs one round on one side, and prints it. A negative round is a warm-up. */
    private static Map<String, Double> measure(Side side, Predicate<String> selected, int round, int seconds) {
        var label = (round < 0 ? "warm-up " : "round ") + side.name();
        var row = new LinkedHashMap<String, Double>();
        for (var workload : Workload.ALL) {
            if (!selected.test(workload.name())) continue;
            var rate = side.write(workload, "Entity" + (round + WARM_UP_ROUNDS) + "-" + row.size(), seconds);
            row.put(workload.name(), rate.perSecond());
            System.out.printf("%s: %s: %.0f (CPU per write: %.0f us in this JVM, %.0f us in the servers)%n",
                    label, workload.name(), rate.perSecond(), rate.ownMicros(), rate.serverMicros());
        }
        if (selected.test(RECOVERY)) {
            row.put(RECOVERY, side.recoveryMillis());
            System.out.printf("%s: %s: %.0f%n", label, RECOVERY, row.get(RECOVERY));
        }
        return row;
    }

    /** An entity that fails does not reply. Its error is in the log. */
    static <T> T join(CompletableFuture<T> future) {
        return future.orTimeout(1, TimeUnit.MINUTES).join();
    }

    static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    static void check(boolean condition, String failure) {
        if (!condition) throw new IllegalStateException(failure);
    }
}
