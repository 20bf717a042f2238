import io.actd.pekko.persistence.ActdReadJournal;
import java.time.Instant;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.ProjectionManagement;
import org.apache.pekko.stream.javadsl.Sink;
import scala.jdk.javaapi.CollectionConverters;

/** A paused worker whose offset is a time: that of the plum, which it has seen. */
final class PausedWorker implements Consumer<ActorSystem> {
    @Override
    public void accept(ActorSystem system) {
        var id = ProjectionId.of("timed", "all");
        var source = EventSourcedProvider.<String>eventsByTag(Adapter.toTyped(system), "actd.query", "sale");
        TagProjection.count(system, id, source, envelope -> envelope.event());

        var plum = PersistenceQuery.get(system)
                .getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER)
                .currentEventsByPersistenceId("cart|1", 3, 3)
                .runWith(Sink.head(), system)
                .toCompletableFuture()
                .join();
        var seen = CollectionConverters.asScala(Map.<String, Object>of("cart|1", 3L));
        var offset = TimestampOffset.apply(Instant.ofEpochMilli(plum.timestamp()), scala.collection.immutable.Map.from(seen));
        var management = ProjectionManagement.get(Adapter.toTyped(system));
        management.pause(id).toCompletableFuture().join();
        management.updateOffset(id, offset).toCompletableFuture().join();
    }
}
