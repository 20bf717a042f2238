import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;

/** The offset of a projection that has counted the events of all carts. */
final class SliceProjection implements Consumer<ActorSystem> {
    @Override
    public void accept(ActorSystem system) {
        var source = EventSourcedProvider.<String>eventsBySlices(Adapter.toTyped(system), "actd.query", "cart", 0, 1023);
        TagProjection.count(system, ProjectionId.of("slices", "all"), source, envelope -> envelope.event());
    }
}
