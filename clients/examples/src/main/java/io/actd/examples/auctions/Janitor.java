package io.actd.examples.auctions;

import io.actd.client.Keys;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.EventSourcedCleanup;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster singleton that deletes the events of closed auctions, so that the journal does not grow. It blocks, and so
 * it runs on the dispatcher for blocking calls.
 */
final class Janitor {
    /** {@link Results} writes a persistence ID under this prefix when it has processed the last event of that ID. */
    static final String CLOSED = "closed/";

    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(Janitor.class);

    record Tick() {}

    private Janitor() {}

    static Behavior<Tick> create() {
        Behavior<Tick> janitor = Behaviors.withTimers(timers -> {
            LOG.info("the janitor runs in process {}", ProcessHandle.current().pid());
            timers.startTimerWithFixedDelay(new Tick(), INTERVAL);
            return Behaviors.receive((context, tick) -> {
                deleteClosedAuctions(context.getSystem());
                return Behaviors.same();
            });
        });
        return Behaviors.supervise(janitor).onFailure(SupervisorStrategy.resume());
    }

    private static void deleteClosedAuctions(ActorSystem<?> system) {
        var store = ActdStore.get(system).store();
        for (var closed : store.getAll(Keys.prefix(CLOSED)).keyValues()) {
            new EventSourcedCleanup(system)
                    .deleteAll(closed.asString())
                    .toCompletableFuture()
                    .join();
            store.delete(closed.key().toString());
            LOG.info("deleted the events of {}", closed.asString());
        }
    }
}
