import io.actd.client.Bytes;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.ActdProjection;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.SourceProvider;

/** The offset of a projection that has counted the tagged events. */
final class TagProjection implements Consumer<ActorSystem> {
    @Override
    public void accept(ActorSystem system) {
        var source = EventSourcedProvider.<String>eventsByTag(Adapter.toTyped(system), "actd.query", "sale");
        count(system, ProjectionId.of("tags", "all"), source, envelope -> envelope.event());
    }

    /** Counts each event in the key {@code NAME/EVENT}, and returns after the plum, which is the last event. */
    static <E> void count(
            ActorSystem system, ProjectionId id, SourceProvider<Offset, E> source, Function<E, String> event) {
        Adapter.spawnAnonymous(system, ActdProjection.exactlyOnce(id, source, (transaction, envelope) -> {
            var key = id.name() + "/" + event.apply(envelope);
            transaction.put(key, Bytes.of(transaction.get(key).map(Bytes::asLong).orElse(0L) + 1));
        }));
        while (ActdStore.get(system).store().get(id.name() + "/plum").isEmpty()) {
            LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
        }
    }
}
