import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;

/** Events, a snapshot, a deleted event, an entity without events, and a live and a deleted durable state. */
final class Entities implements Consumer<ActorSystem> {
    @Override
    @SuppressWarnings("unchecked")
    public void accept(ActorSystem system) {
        Shop.tell(system, "till|1", List.of("apple", "apple"), "two apples", List.of("fig"), List.of("plum"), 1L);
        Shop.tell(system, "till|unused", List.of());

        DurableStateUpdateStore<Object> states = DurableStateStoreRegistry.get(system)
                .getDurableStateStoreFor(DurableStateUpdateStore.class, "actd.state");
        states.upsertObject("shelf", 1, "half", "stock").toCompletableFuture().join();
        states.upsertObject("shelf", 2, "full", "stock").toCompletableFuture().join();
        states.upsertObject("bin", 1, "full", "").toCompletableFuture().join();
        states.deleteObject("bin", 2).toCompletableFuture().join();
    }
}
