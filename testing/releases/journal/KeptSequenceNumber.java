import io.actd.pekko.persistence.EventSourcedCleanup;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;

/** An entity that was deleted except for its sequence number. */
final class KeptSequenceNumber implements Consumer<ActorSystem> {
    @Override
    public void accept(ActorSystem system) {
        Shop.tell(system, "kiosk|1", List.of("gum", "gum"), "two gums");
        new EventSourcedCleanup(system).deleteAll("kiosk|1", false).toCompletableFuture().join();
    }
}
