import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;

/** A snapshot that is stored in two chunks. */
final class LargeSnapshot implements Consumer<ActorSystem> {
    @Override
    public void accept(ActorSystem system) {
        Shop.tell(system, "depot|1", List.of("crate"), "x".repeat(1_600_000));
    }
}
