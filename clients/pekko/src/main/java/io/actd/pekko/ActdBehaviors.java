package io.actd.pekko;

import io.actd.client.CompactedException;
import io.actd.client.Keys;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.StoreUnavailableException;
import io.actd.client.internal.Threads;
import io.actd.client.recipes.LeaderSelector;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Wraps typed behaviors, so that their actors receive watch events or leadership as messages. An actor gets the next
 * event when it has processed the previous one.
 *
 * <p>The watch or campaign ends when the actor stops or restarts. With {@code Behaviors.supervise} outside the wrapper,
 * a restarted actor gets a new one, and no event of the old one.
 */
public final class ActdBehaviors {
    /** A snapshot is read in pages, so a compaction can interrupt it. */
    private static final RestartSettings RETRY = RestartSettings.create(
                    Duration.ofMillis(200), Duration.ofSeconds(5), 0.2)
            .withRestartOn(
                    failure -> failure instanceof StoreUnavailableException || failure instanceof CompactedException);

    private ActdBehaviors() {}

    /**
     * Sends the actor the events of {@link WatchSource#events}: a snapshot of the keys, and then their changes. An
     * unreachable store is retried; any other failure of the watch is thrown in the actor.
     *
     * @param adapter converts an event to a message; it runs in the actor
     */
    public static <T> Behavior<T> withWatch(
            Store store, Keys keys, Function<WatchEvent, ? extends T> adapter, Behavior<T> behavior) {
        return Subscription.around(behavior, actor -> {
            var running = RestartSource.onFailuresWithBackoff(RETRY, () -> WatchSource.events(store, keys))
                    .viaMat(KillSwitches.single(), Keep.right())
                    .mapAsync(1, event -> actor.send(() -> adapter.apply(event)).thenApply(sent -> Done.getInstance()))
                    .toMat(Sink.ignore(), Keep.both())
                    .run(actor.system());
            actor.ended().thenRun(running.first()::shutdown);
            running.second().whenComplete((done, failure) -> {
                if (failure instanceof StoreException cause) {
                    actor.send(() -> {
                        throw cause;
                    });
                }
            });
        });
    }

    /**
     * Makes the actor a candidate in an election, and tells it when it acquires and loses leadership. After a loss it
     * campaigns again. When the actor has stopped, or has processed the loss during a coordinated shutdown, the next
     * candidate takes over without waiting for the TTL. The election is that of {@link LeaderSelector}.
     *
     * @param path the name of the election
     * @param id identifies this candidate to observers of the election
     * @param ttl how long other candidates wait for a dead or disconnected leader, in whole seconds
     * @param adapter converts an event to a message; it runs in the actor
     */
    public static <T> Behavior<T> withLeadership(
            Store store,
            String path,
            String id,
            Duration ttl,
            Function<Leadership, ? extends T> adapter,
            Behavior<T> behavior) {
        return Subscription.around(behavior, actor -> {
            var selector = new LeaderSelector(store, path, id, ttl, handle -> {
                actor.send(() -> adapter.apply(new Leadership.Acquired(handle))).join();
                try {
                    new CountDownLatch(1).await(); // on its own thread, until the selector interrupts it
                } finally {
                    actor.send(() -> adapter.apply(new Leadership.Lost())).join();
                }
            });
            var resign = new CompletableFuture<Done>();
            var resigned = resign.whenCompleteAsync((done, failure) -> selector.close(), Threads::execute);
            // An application closes its client when the actor system has terminated, which is too late to resign.
            var task = CoordinatedShutdown.get(actor.system())
                    .addCancellableTask(CoordinatedShutdown.PhaseServiceStop(), "actd-resign", () -> {
                        resign.complete(Done.getInstance());
                        return resigned;
                    });
            actor.ended().thenRun(() -> resign.complete(Done.getInstance()));
            resigned.thenRun(task::cancel);
        });
    }
}
