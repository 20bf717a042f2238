import com.typesafe.config.ConfigFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/**
 * Runs the same event-sourced entities on actd's journal and on pekko-persistence-jdbc, in turns, and prints the medians.
 * An entity persists one event at a time, and the next as soon as that one is acknowledged. Start it with ./run.
 */
public final class JournalBench {
    private static final int EVENT_BYTES = 200;
    private static final int TAGS = 10;
    private static final int RECOVERED_EVENTS = 10_000;
    static final int WARM_UP_ROUNDS = 3;

    private record Workload(String name, int entities, boolean tagged) {}

    private static final List<Workload> WORKLOADS = List.of(
            new Workload("1 000 entities", 1000, false),
            new Workload("1 000 entities, one tag per event", 1000, true),
            new Workload("1 entity", 1, false),
            new Workload("1 entity, one tag per event", 1, true));

    /** Persists events until the entity has that many or the time has come, and then reports their number. */
    private record Persist(long maxEvents, long deadlineNanos, boolean thenStop, CompletableFuture<Long> events) {}

    /** Its state is the number of its events. Each event begins with its own position, which a recovery checks. */
    private static final class Entity extends EventSourcedBehavior<Persist, byte[], Long> {
        private final ActorContext<Persist> context;
        private final Set<String> tags;
        private final Random random = new Random();

        Entity(ActorContext<Persist> context, String id, Set<String> tags) {
            super(PersistenceId.ofUniqueId(id));
            this.context = context;
            this.tags = tags;
        }

        @Override
        public Long emptyState() {
            return 0L;
        }

        @Override
        public Set<String> tagsFor(byte[] event) {
            return tags;
        }

        @Override
        public CommandHandler<Persist, byte[], Long> commandHandler() {
            return (count, command) -> {
                if (count >= command.maxEvents || System.nanoTime() - command.deadlineNanos >= 0) {
                    command.events.complete(count);
                    return command.thenStop ? Effect().stop() : Effect().none();
                }
                var event = new byte[EVENT_BYTES];
                random.nextBytes(event);
                ByteBuffer.wrap(event).putLong(count);
                return Effect().persist(event).thenRun(() -> context.getSelf().tell(command));
            };
        }

        @Override
        public EventHandler<Long, byte[]> eventHandler() {
            return (count, event) -> {
                check(event.length == EVENT_BYTES && ByteBuffer.wrap(event).getLong() == count, "an event is out of order");
                return count + 1;
            };
        }
    }

    /** One journal, with an actor system of its own. */
    private record Side(String name, ActorSystem system) {
        static Side start(String name, String config) {
            var common = """
                    pekko.loglevel = WARNING
                    pekko.persistence.snapshot-store.plugin = pekko.persistence.no-snapshot-store
                    """;
            return new Side(name, ActorSystem.create(name, ConfigFactory.load(ConfigFactory.parseString(common + config))));
        }

        ActorRef<Persist> spawn(String id, Set<String> tags) {
            return Adapter.spawnAnonymous(system, Behaviors.<Persist>setup(context -> new Entity(context, id, tags)));
        }

        void writeBacklog() {
            int entities = 1000;
            int events = ProjectionBench.EVENTS / entities;
            IntStream.range(0, entities)
                    .mapToObj(i -> persist(spawn("Backlog|" + i, Set.of(ProjectionBench.TAG)), events, 50))
                    .toList()
                    .forEach(written -> check(join(written) == events, "the backlog is incomplete"));
        }

        long recover(String id) {
            return join(persist(spawn(id, Set.of()), 0, 0));
        }

        /** Returns the acknowledged events per second. Then checks that every hundredth entity recovers all of its events. */
        double write(Workload workload, String run, int seconds) {
            var entities = IntStream.range(0, workload.entities)
                    .mapToObj(i -> spawn(run + "|" + i, workload.tagged ? Set.of(run + "-" + i % TAGS) : Set.of()))
                    .toList();
            for (var entity : entities) { // the time starts when all have recovered
                var recovered = new CompletableFuture<Long>();
                entity.tell(new Persist(0, 0, false, recovered));
                join(recovered);
            }
            long start = System.nanoTime();
            var running = entities.stream().map(entity -> persist(entity, Long.MAX_VALUE, seconds)).toList();
            var counts = running.stream().map(JournalBench::join).toList();
            double rate = counts.stream().mapToLong(Long::longValue).sum() * 1e9 / (System.nanoTime() - start);
            for (int i = 0; i < counts.size(); i += 100) check(recover(run + "|" + i) == counts.get(i), "events are missing");
            return rate;
        }

        /** Returns the median of five recoveries, in milliseconds. */
        double recoveryMillis() {
            var millis = new ArrayList<Double>();
            for (int i = 0; i < 5; i++) {
                long start = System.nanoTime();
                check(recover("long") == RECOVERED_EVENTS, "events are missing");
                millis.add((System.nanoTime() - start) / 1e6);
            }
            return median(millis);
        }
    }

    /** The arguments are actd's URL, PostgreSQL's JDBC URL, the number of rounds, and the seconds of each measurement. */
    public static void main(String[] args) {
        try {
            // Everything else has the plugins' defaults. For JDBC, that is 20 connections, and 8 parallel batches of up to 400 rows.
            var actd = Side.start("actd", """
                    pekko.persistence.journal.plugin = actd.journal
                    actd.endpoints = ["%s"]
                    """.formatted(args[0]));
            var jdbc = Side.start("jdbc", """
                    pekko.persistence.journal.plugin = jdbc-journal
                    slick.profile = "slick.jdbc.PostgresProfile$"
                    slick.db { url = "%s", driver = org.postgresql.Driver, numThreads = 20, maxConnections = 20 }
                    jdbc-journal.slick = ${slick}
                    jdbc-read-journal.slick = ${slick}
                    pekko.projection.jdbc.dialect = postgres-dialect
                    pekko.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 10
                    """.formatted(args[1]));
            join(SchemaUtils.createIfNotExists(jdbc.system).toCompletableFuture());
            int rounds = Integer.parseInt(args[2]);
            int seconds = Integer.parseInt(args[3]);
            actd.writeBacklog();
            jdbc.writeBacklog();
            compare(List.of(actd, jdbc), rounds, seconds);
            // JDBC's read journal keeps polling once it has started, which would slow down the writes.
            ProjectionBench.compare(Adapter.toTyped(actd.system), Adapter.toTyped(jdbc.system), args[1], rounds, seconds);
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void compare(List<Side> sides, int rounds, int seconds) {
        for (var side : sides) {
            // The entity gets a little time in each turn, so that a slow disk does not look like a failure.
            long events = 0;
            while (events < RECOVERED_EVENTS) events = join(persist(side.spawn("long", Set.of()), RECOVERED_EVENTS, 20));
        }
        var results = new LinkedHashMap<String, Map<Side, List<Double>>>();
        for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
            for (var side : round % 2 == 0 ? sides : sides.reversed()) {
                var row = new LinkedHashMap<String, Double>();
                for (var workload : WORKLOADS) {
                    var run = "Entity" + (round + WARM_UP_ROUNDS) + "-" + row.size();
                    row.put("Events per second, " + workload.name, side.write(workload, run, seconds));
                }
                row.put("Recovery of 10 000 events, ms", side.recoveryMillis());
                System.out.println((round < 0 ? "warm-up " : "round ") + side.name + ": "
                        + row.values().stream().map(Math::round).toList());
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

    private static CompletableFuture<Long> persist(ActorRef<Persist> entity, long maxEvents, int seconds) {
        var events = new CompletableFuture<Long>();
        entity.tell(new Persist(maxEvents, System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds), true, events));
        return events;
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
