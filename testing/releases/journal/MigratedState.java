import io.actd.pekko.persistence.DurableStateMigration;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;

/** A durable state whose revision is not the version of its key. */
final class MigratedState implements Consumer<ActorSystem> {
    @Override
    @SuppressWarnings("unchecked")
    public void accept(ActorSystem system) {
        DurableStateUpdateStore<Object> old = DurableStateStoreRegistry.get(system)
                .getDurableStateStoreFor(DurableStateUpdateStore.class, "old-state");
        for (int revision = 1; revision <= 3; revision++) {
            old.upsertObject("rack", revision, revision + " hats", "moved").toCompletableFuture().join();
        }
        new DurableStateMigration(system, "old-state", DurableStateMigration.ACTD).run(Map.of(), progress -> {});
    }
}
