package io.actd.examples.auctions;

import io.actd.client.Keys;
import io.actd.pekko.ActdStore;
import io.actd.pekko.WatchEvent;
import io.actd.pekko.WatchSource;
import io.actd.pekko.persistence.ActdReadJournal;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.Materializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link Results} for one range of slices. The key {@code settings/workers} says how many ranges there are, and
 * the remaining workers are idle. The workers need not switch at the same time, because only one of them can commit
 * each event.
 */
final class ResultsWorker {
    static final int MAX_WORKERS = 4;

    private static final String SETTING = "settings/workers";
    private static final int DEFAULT_WORKERS = 2;
    private static final Logger LOG = LoggerFactory.getLogger(ResultsWorker.class);

    sealed interface Command {}

    private record Rescale(int workers) implements Command {}

    private record WatchFailed(@Nullable Throwable cause) implements Command {}

    private ResultsWorker() {}

    static Behavior<Command> create(int index) {
        return Behaviors.setup(context -> {
            var self = context.getSelf();
            var watch = WatchSource.events(ActdStore.get(context.getSystem()).store(), Keys.key(SETTING))
                    .runForeach(
                            event -> self.tell(new Rescale(workers(event))), Materializer.createMaterializer(context));
            context.pipeToSelf(watch, (done, failure) -> new WatchFailed(failure));
            return running(index, null);
        });
    }

    private static Behavior<Command> running(int index, @Nullable ActorRef<Void> projection) {
        return Behaviors.receive((context, command) -> switch (command) {
            case Rescale rescale -> {
                if (projection != null) context.stop(projection);
                yield running(index, index < rescale.workers() ? start(context, index, rescale.workers()) : null);
            }
            // ShardedDaemonProcess starts the worker again.
            case WatchFailed failed -> throw new IllegalStateException("cannot watch " + SETTING, failed.cause());
        });
    }

    private static ActorRef<Void> start(ActorContext<Command> context, int index, int workers) {
        var ranges = EventSourcedProvider.sliceRanges(context.getSystem(), ActdReadJournal.IDENTIFIER, workers);
        var slices = ranges.get(index);
        return context.spawnAnonymous(Results.create(context.getSystem(), slices.first(), slices.second()));
    }

    private static int workers(WatchEvent event) {
        var value =
                switch (event) {
                    case WatchEvent.Snapshot snapshot ->
                        snapshot.keyValues().isEmpty()
                                ? ""
                                : snapshot.keyValues().getFirst().asString();
                    case WatchEvent.Changed changed ->
                        changed.changes().getFirst().keyValue().asString();
                };
        if (Set.of("1", "2", "4").contains(value)) return Integer.parseInt(value);
        if (!value.isEmpty()) LOG.warn("{} must be 1, 2 or 4, so {} workers run", SETTING, DEFAULT_WORKERS);
        return DEFAULT_WORKERS;
    }
}
