package io.actd.bench;

import com.typesafe.config.ConfigFactory;
import io.actd.bench.BreadthBenchmark.Count;
import io.actd.bench.BreadthBenchmark.Row;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/**
 * The rows of {@link BreadthBenchmark} in which event-sourced entities use the Pekko journal. The same plugin serves
 * both servers, so only their members are timed.
 */
final class JournalRows implements AutoCloseable {
    private static final int RECOVERED_EVENTS = 1000;
    private static final long TIMEOUT_SECONDS = 60;

    /** Persists one event after another while the condition holds for their number, reports that number, and stops. */
    private record Persist(int eventBytes, LongPredicate goesOn, CompletableFuture<Long> events) {}

    /** Its state is the number of its events. */
    private static final class Entity extends EventSourcedBehavior<Persist, byte[], Long> {
        private final ActorRef<Persist> self;
        private final Set<String> tags;

        Entity(ActorRef<Persist> self, String id, Set<String> tags) {
            super(PersistenceId.ofUniqueId(id));
            this.self = self;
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
                if (!command.goesOn.test(count)) {
                    command.events.complete(count);
                    return Effect().stop();
                }
                var event = new byte[command.eventBytes];
                ThreadLocalRandom.current().nextBytes(event);
                return Effect().persist(event).thenRun(() -> self.tell(command));
            };
        }

        @Override
        public EventHandler<Long, byte[]> eventHandler() {
            return (count, event) -> count + 1;
        }
    }

    private final ActorSystem system;
    private final double scale;
    private int entities;

    /** The scale multiplies the sizes of the events. */
    JournalRows(String url, double scale) {
        var settings = ConfigFactory.parseMap(Map.of(
                "pekko.loglevel",
                "WARNING",
                "pekko.persistence.journal.plugin",
                "actd.journal",
                "pekko.persistence.snapshot-store.plugin",
                "pekko.persistence.no-snapshot-store",
                "actd.endpoints",
                List.of(url)));
        this.system = ActorSystem.create("breadth", ConfigFactory.load(settings));
        this.scale = scale;
    }

    /** Returns the rows by their names. Call it once. */
    Map<String, Row> rows() throws Exception {
        spawn("Recovered|1", Set.of(), 200, count -> count < RECOVERED_EVENTS).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        var rows = new LinkedHashMap<String, Row>();
        rows.put("Pekko journal: event, 1 entity", length -> persist(1, Set.of(), 200, length));
        rows.put("Pekko journal: tagged event, 200 entities", length -> persist(200, Set.of("tag"), 200, length));
        rows.put("Pekko journal: event of 100 kB, 4 entities", length -> persist(4, Set.of(), 100_000, length));
        rows.put("Pekko journal: recovery of 1 000 events", this::recover);
        return rows;
    }

    private Count persist(int writers, Set<String> tags, int eventBytes, Duration length) throws Exception {
        long startNanos = System.nanoTime();
        LongPredicate goesOn = count -> count == 0 || System.nanoTime() - startNanos < length.toNanos();
        var running = new ArrayList<CompletableFuture<Long>>();
        for (int i = 0; i < writers; i++) running.add(spawn("Written|" + ++entities, tags, eventBytes, goesOn));
        long events = 0;
        for (var entity : running) events += entity.get(length.toSeconds() + TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return new Count(events, 0, (System.nanoTime() - startNanos) / 1e9, 0);
    }

    private Count recover(Duration length) throws Exception {
        var count = ProgramRows.repeat(
                () -> {
                    long events =
                            spawn("Recovered|1", Set.of(), 0, any -> false).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
                    if (events != RECOVERED_EVENTS) throw new IOException("an entity has recovered " + events);
                },
                length.toNanos());
        return new Count(count.succeeded(), 0, count.seconds(), 0);
    }

    /** Starts an entity. The future completes with the number of its events. */
    private CompletableFuture<Long> spawn(String id, Set<String> tags, int eventBytes, LongPredicate goesOn) {
        var events = new CompletableFuture<Long>();
        Adapter.spawnAnonymous(system, Behaviors.<Persist>setup(context -> new Entity(context.getSelf(), id, tags)))
                .tell(new Persist((int) (eventBytes * scale), goesOn, events));
        return events;
    }

    @Override
    public void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }
}
