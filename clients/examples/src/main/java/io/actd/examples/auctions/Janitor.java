package io.actd.examples.auctions;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.EventSourcedCleanup;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster singleton that deletes the events of closed auctions, so that the journal does not grow. It never blocks,
 * because it must stop at once when its node loses the singleton's lease in a partition.
 */
final class Janitor {
    /** {@link Results} writes a persistence ID under this prefix when it has processed the last event of that ID. */
    static final String CLOSED = "closed/";

    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(Janitor.class);

    sealed interface Command {}

    private record DeleteNext() implements Command {}

    private record Rest() implements Command {}

    private Janitor() {}

    static Behavior<Command> create() {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            LOG.info("the janitor started");
            timers.startSingleTimer(new DeleteNext(), INTERVAL);
            return Behaviors.receive(Command.class)
                    .onMessage(DeleteNext.class, next -> {
                        context.pipeToSelf(
                                deleteClosedAuction(context.getSystem()),
                                (deleted, failure) -> failure == null && deleted ? next : rest(failure));
                        return Behaviors.same();
                    })
                    .onMessage(Rest.class, rest -> {
                        timers.startSingleTimer(new DeleteNext(), INTERVAL);
                        return Behaviors.same();
                    })
                    .onSignal(PostStop.class, stopped -> {
                        LOG.info("the janitor stopped");
                        return Behaviors.same();
                    })
                    .build();
        }));
    }

    private static Command rest(@Nullable Throwable failure) {
        if (failure != null) LOG.warn("the janitor will try again: {}", failure.toString());
        return new Rest();
    }

    /** The result is false if no auction was left to delete. */
    private static CompletionStage<Boolean> deleteClosedAuction(ActorSystem<?> system) {
        return ActdStore.get(system)
                .store()
                .async()
                .get(Op.get(Keys.prefix(CLOSED)).limit(1))
                .thenCompose(found -> found.keyValues().isEmpty()
                        ? CompletableFuture.completedStage(false)
                        : delete(system, found.keyValues().getFirst()));
    }

    private static CompletionStage<Boolean> delete(ActorSystem<?> system, KeyValue closed) {
        var store = ActdStore.get(system).store().async();
        return new EventSourcedCleanup(system)
                .deleteAll(closed.asString())
                .thenCompose(done -> store.delete(closed.key().toString()))
                .thenApply(existed -> {
                    LOG.info("deleted the events of {}", closed.asString());
                    return true;
                });
    }
}
