package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.EntityMigration.join;

import io.actd.pekko.ActdStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.javadsl.DurableStateStorePagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/** The source or the target of a {@link DurableStateMigration}. Its methods block, and are thread-safe. */
final class StateEndpoint {
    private static final int IDS_PER_PAGE = 10_000;
    private static final String JDBC = "org.apache.pekko.persistence.jdbc.state.JdbcDurableStateStoreProvider";

    /**
     * @param value empty if the state is deleted, or has the revision 0
     * @param tag empty if the plugin does not tell; only actd's does
     */
    record State(Optional<Object> value, long revision, Optional<String> tag) {}

    private final ActorSystem system;
    private final String pluginId;
    private final DurableStateUpdateStore<Object> store;
    private final boolean isJdbc;

    @SuppressWarnings("unchecked")
    StateEndpoint(ActorSystem system, String pluginId) {
        this.system = system;
        this.pluginId = pluginId;
        this.isJdbc = NamedPlugins.classOf(system.settings().config(), pluginId).equals(JDBC);
        this.store =
                DurableStateStoreRegistry.get(system).getDurableStateStoreFor(DurableStateUpdateStore.class, pluginId);
    }

    boolean isActd() {
        return store instanceof StateStore;
    }

    boolean sharesStatesWith(StateEndpoint other) {
        if (!isActd() || !other.isActd()) return pluginId.equals(other.pluginId);
        return ActdStore.forPlugin(system, pluginId).equals(ActdStore.forPlugin(system, other.pluginId));
    }

    /** Empty if the plugin cannot list them. */
    Optional<List<String>> ids() {
        if (!(store instanceof DurableStateStorePagedPersistenceIdsQuery<?> query)) return Optional.empty();
        var ids = new ArrayList<String>();
        for (Optional<String> after = Optional.empty(); ; after = Optional.of(ids.get(ids.size() - 1))) {
            var page = join(query.currentPersistenceIds(after, IDS_PER_PAGE).runWith(Sink.seq(), system));
            if (!ids.addAll(page)) return Optional.of(ids);
        }
    }

    /** Empty if the plugin has no query by tag. */
    @SuppressWarnings("unchecked")
    Optional<Source<DurableStateChange<Object>, NotUsed>> changes(String tag) {
        if (!(store instanceof DurableStateStoreQuery<?>)) return Optional.empty();
        return Optional.of(((DurableStateStoreQuery<Object>) store).currentChanges(tag, Offset.noOffset()));
    }

    State read(String id) {
        if (store instanceof StateStore actd) {
            var stored = await(actd.read(id));
            var value = Optional.of(stored.payload())
                    .filter(payload -> !payload.isEmpty())
                    .map(payload -> payload.object(SerializationExtension.get(system)));
            return new State(
                    value, stored.revision(), Optional.of(stored.payload().tag()));
        }
        var found = await(store.getObject(id));
        // That plugin keeps no deleted states, but returns one in place of a serializer's failure.
        if (isJdbc && found.revision() > 0 && found.value().isEmpty()) {
            throw new IllegalStateException(pluginId + " cannot deserialize its state; check the serializers");
        }
        return new State(found.value(), found.revision(), Optional.empty());
    }

    /** Writes a state over the revision {@code stored}, which is 0 for actd. Only actd takes a deleted state. */
    void write(String id, long stored, State state, String tag) {
        if (store instanceof StateStore actd) {
            var payload = state.value()
                    .map(value ->
                            Payload.of(SerializationExtension.get(system), tag, System.currentTimeMillis(), value))
                    .orElseGet(() -> Payload.none(tag));
            await(actd.create(id, new StoredState(state.revision(), payload)));
            return;
        }
        // Pekko's API accepts only the revision that follows the stored one.
        for (long revision = stored + 1; revision <= state.revision(); revision++) {
            await(store.upsertObject(id, revision, state.value().orElseThrow(), tag));
        }
    }

    private static <T> T await(CompletionStage<T> call) {
        return call.toCompletableFuture()
                .copy()
                .orTimeout(MigrationEndpoint.TIMEOUT_MINUTES, TimeUnit.MINUTES)
                .join();
    }
}
