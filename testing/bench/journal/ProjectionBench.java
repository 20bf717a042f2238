import com.zaxxer.hikari.HikariDataSource;
import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.ActdProjection;
import io.actd.pekko.persistence.SqlProjection.Session;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;

/** Compares {@code exactlyOnce} of ActdProjection and JdbcProjection. One worker reads a backlog by tag, and each event increments a counter. */
final class ProjectionBench {
    static final String ROW = "Projected events per second";
    static final String TAG = "backlog";
    static final int EVENTS = 20_000;
    private static final int COUNTERS = 100;
    private static final int POLL_MILLIS = 50;

    /** Prints one more row for the table of {@link JournalBench}. The single rounds go to standard error. */
    static void compare(ActorSystem<?> actd, ActorSystem<?> jdbc, String url, int rounds, int seconds) throws Exception {
        var pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setAutoCommit(false);
        JournalBench.join(JdbcProjection.createTablesIfNotExists(() -> Session.open(pool), jdbc).toCompletableFuture());
        try (var connection = pool.getConnection(); var statement = connection.createStatement()) {
            statement.execute("ANALYZE; CREATE TABLE counters (run text, id int, n bigint, PRIMARY KEY (run, id))");
            connection.commit();
        }
        var ours = new ArrayList<Double>();
        var theirs = new ArrayList<Double>();
        for (int round = -JournalBench.WARM_UP_ROUNDS; round < rounds; round++) {
            double actdRate = onActd(actd, "run" + round, seconds);
            double jdbcRate = onJdbc(jdbc, pool, "run" + round, seconds);
            System.err.printf("%s projection: actd %.0f, jdbc %.0f%n", round < 0 ? "warm-up" : "round", actdRate, jdbcRate);
            if (round < 0) continue;
            ours.add(actdRate);
            theirs.add(jdbcRate);
        }
        double actdRate = JournalBench.median(ours);
        double jdbcRate = JournalBench.median(theirs);
        System.out.printf("| %s | %.0f | %.0f | %.2f |%n", ROW, actdRate, jdbcRate, actdRate / jdbcRate);
    }

    private static double onActd(ActorSystem<?> system, String run, int seconds) throws Exception {
        var source = EventSourcedProvider.<byte[]>eventsByTag(system, "actd.query", TAG);
        var worker = ActdProjection.exactlyOnce(ProjectionId.of(run, TAG), source, (transaction, envelope) -> {
            var key = run + "/" + counter(envelope);
            transaction.put(key, Bytes.of(transaction.get(key).map(Bytes::asLong).orElse(0L) + 1));
        });
        var store = ActdStore.get(system).store();
        return rate(system, worker, PoisonPill.getInstance(), seconds,
                () -> store.getAll(Keys.prefix(run + "/")).keyValues().stream().mapToLong(KeyValue::asLong).sum());
    }

    private static double onJdbc(ActorSystem<?> system, DataSource pool, String run, int seconds) throws Exception {
        var source = EventSourcedProvider.<byte[]>eventsByTag(system, "jdbc-read-journal", TAG);
        JdbcHandler<EventEnvelope<byte[]>, Session> handler = new JdbcHandler<>() {
            @Override
            public void process(Session session, EventEnvelope<byte[]> envelope) throws SQLException {
                try (var increment = session.connection().prepareStatement(
                        "INSERT INTO counters VALUES (?, ?, 1) ON CONFLICT (run, id) DO UPDATE SET n = counters.n + 1")) {
                    increment.setString(1, run);
                    increment.setInt(2, counter(envelope));
                    increment.executeUpdate();
                }
            }
        };
        var projection = JdbcProjection.exactlyOnce(ProjectionId.of(run, TAG), source, () -> Session.open(pool), () -> handler, system);
        try (var connection = pool.getConnection(); var sum = connection.prepareStatement("SELECT sum(n) FROM counters WHERE run = ?")) {
            connection.setAutoCommit(true);
            sum.setString(1, run);
            return rate(system, ProjectionBehavior.create(projection), ProjectionBehavior.stopMessage(), seconds, () -> {
                try (var result = sum.executeQuery()) {
                    result.next();
                    return result.getLong(1);
                }
            });
        }
    }

    private static int counter(EventEnvelope<?> envelope) {
        return Math.floorMod(envelope.persistenceId().hashCode(), COUNTERS);
    }

    /** Returns the committed events per second, from the worker's start until the backlog or the time ends. */
    private static double rate(ActorSystem<?> system, Behavior<?> worker, Object stop, int seconds, Callable<Long> committed)
            throws Exception {
        long start = System.nanoTime();
        var running = Adapter.toClassic(Adapter.spawnAnonymous(system.classicSystem(), worker));
        long events = 0;
        double elapsed = 0;
        while (events < EVENTS && elapsed < seconds) {
            Thread.sleep(POLL_MILLIS);
            events = committed.call();
            elapsed = (System.nanoTime() - start) / 1e9;
        }
        JournalBench.check(events <= EVENTS, "events were counted twice");
        JournalBench.join(Patterns.gracefulStop(running, Duration.ofMinutes(1), stop).toCompletableFuture());
        return events / elapsed;
    }
}
